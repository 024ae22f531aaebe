namespace ActorEtcd.Host.Server.Diagnosis;

/// <summary>One thing that is wrong with a cluster.</summary>
/// <param name="Members">Those that it is about, the likeliest culprit first; none if it is about the cluster.</param>
/// <param name="Evidence">What was observed, so that the reader can check it.</param>
/// <param name="Next">What to do, with one command or page.</param>
internal sealed record Finding(
    Cause Cause, IReadOnlyList<MemberReport> Members, string Summary, string Evidence, string Next)
{
    public Verdict Severity => Cause is Cause.NoResponse or Cause.NoQuorum or Cause.WritesStalled or Cause.NoDiskSpace
        or Cause.Corrupt or Cause.Fenced or Cause.NoSpace or Cause.StandbyDiverged or Cause.StandbyLoading
        or Cause.StandbyPromoting or Cause.SplitBrain
        ? Verdict.NotServing
        : Verdict.AtRisk;

    public bool IsAbout(MemberReport member) => Members.Contains(member);
}
