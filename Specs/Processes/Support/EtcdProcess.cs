using System.Diagnostics;
using ActorEtcd.Specs.Support;

namespace ActorEtcd.Specs.Processes.Support;

/// <summary>A real etcd: Debian's, unless another one is chosen from outside.</summary>
internal sealed class EtcdProcess(MemberSettings settings) : MemberProcess(settings)
{
    public static string Binary => SpecEnvironment.EtcdBinary ?? "/usr/bin/etcd";

    protected override ProcessStartInfo Command()
    {
        if (!File.Exists(Binary))
        {
            throw new FileNotFoundException("this spec needs Debian's etcd-server; Specs/install.sh installs it", Binary);
        }

        var start = new ProcessStartInfo(Binary);
        start.ArgumentList.Add("--log-level=warn");
        start.ArgumentList.Add("--logger=zap");
        return start;
    }
}
