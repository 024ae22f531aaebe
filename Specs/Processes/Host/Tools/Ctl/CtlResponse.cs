using ActorEtcd.Specs.Processes.Conformance;
using ActorEtcd.Specs.Support;

namespace ActorEtcd.Specs.Processes.Host.Tools.Ctl;

/// <summary>The output of an etcdctl invocation, normalised for comparison.</summary>
internal sealed record CtlResponse(EtcdctlCase Call, EtcdctlResult Result)
{
    /// <summary>The full output, for comparing one etcdctl against two servers.</summary>
    public string Whole => EtcdctlOutput.Normalised(Call, Result.ExitCode, Result.Output, Result.Errors);

    /// <summary>The output without the usage text, which follows the first line of standard error and differs between the tools.</summary>
    public string WithoutHelp => EtcdctlOutput.Normalised(
        Call,
        Result.ExitCode,
        Result.Output.StartsWith("NAME:\n", StringComparison.Ordinal) && Result.Output.Contains("\nUSAGE:\n", StringComparison.Ordinal) ? "(help)" : Result.Output,
        Result.Errors.Split('\n').FirstOrDefault(static line => line.Length > 0 && !line.StartsWith("{\"level\"", StringComparison.Ordinal)) ?? "");
}
