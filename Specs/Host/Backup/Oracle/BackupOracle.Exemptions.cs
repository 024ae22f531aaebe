namespace ActorEtcd.Specs.Host.Backup.Oracle;

/// <summary>Results that the oracle accepts in few histories. The spec enforces the ceiling.</summary>
internal sealed partial class BackupOracle
{
    public const string OfferExemption = "histories whose latest state is only offered, beside a lost header";
    public const string StepExemption = "histories with a restart between a step forward and the next archived write";
    public const string GapExemption = "histories that continue another with the same v3 keys across a gap";

    private readonly HashSet<string> _exemptions = [];

    /// <summary>The revision at a step forward that no entry followed at once.</summary>
    public long? RevisionAtIdleStep { get; set; }

    /// <summary>A step forward is archived with the next entry, so a member that stops earlier forgets it.</summary>
    public void NoteStop()
    {
        var isUnarchived = RevisionAtIdleStep is { } revision && _promised.All(promise => promise.Revision <= revision);
        if (KnownStep is not null && isUnarchived)
        {
            Exempt(StepExemption);
            KnownStep = null;
        }
    }

    private void Exempt(string name)
    {
        if (_exemptions.Add(name))
        {
            count(name);
        }
    }
}
