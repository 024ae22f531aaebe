using ActorEtcd.Host.Tools.Init;
using Xunit;

namespace ActorEtcd.Specs.Host.Tools.Init;

public sealed class InheritanceSpec
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Auth_file_passes_to_a_member_but_not_to_a_standby_which_would_refuse_it(bool isStandby)
    {
        const string Line = "ETCD_AUTH_FILE=/etc/etcd/auth.json";
        var settings = Inheritance.Settings(
            PlannedMember.Parse("s1=b"), "", PlannedMember.Parse("m1=a"), [Line], isOtherCluster: isStandby);
        Assert.Equal(!isStandby, settings.Contains(Line, StringComparison.Ordinal));
    }
}
