using System.Globalization;
using System.Text;
using ActorEtcd.Specs.Processes.Conformance;
using Xunit;
using Xunit.Abstractions;

namespace ActorEtcd.Specs.Processes.Host.Tools.Ctl;

/// <summary>
/// The real etcdctl and ours give the same output and exit codes against a real etcd. <see cref="EtcdctlDifferentialSpec"/> covers more
/// commands.
/// </summary>
public sealed class CtlDifferentialSpec(ITestOutputHelper output)
{
    [Fact]
    public async Task Every_call_writes_what_etcdctl_writes()
    {
        await using CtlSide real = await CtlSide.StartAsync(isOurs: false);
        await using CtlSide ours = await CtlSide.StartAsync(isOurs: true);
        var differences = new StringBuilder();
        int calls = 0;
        foreach (EtcdctlCase call in EtcdctlCase.Parse(CtlScript.Text))
        {
            calls++;
            CtlResponse[] said = await Task.WhenAll(real.RunAsync(call), ours.RunAsync(call));
            if (said[0].WithoutHelp != said[1].WithoutHelp)
            {
                differences.AppendLine(CultureInfo.InvariantCulture, $"--- etcdctl {call}\nexpected {said[0].WithoutHelp}\nactual   {said[1].WithoutHelp}");
            }
        }

        output.WriteLine($"{calls} calls");
        Assert.True(differences.Length == 0, differences.ToString());
    }
}
