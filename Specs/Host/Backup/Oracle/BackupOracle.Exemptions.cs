namespace ActorEtcd.Specs.Host.Backup.Oracle;

/// <summary>Cautious results that the oracle accepts in few histories. The spec enforces the ceiling.</summary>
internal sealed partial class BackupOracle
{
    public const string CloneExemption = "histories whose latest state is only offered, beside a clone";

    private readonly HashSet<string> _exemptions = [];

    private void Exempt(string name)
    {
        if (_exemptions.Add(name))
        {
            count(name);
        }
    }
}
