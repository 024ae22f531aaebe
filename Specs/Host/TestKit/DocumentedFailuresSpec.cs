using System.Text.RegularExpressions;
using ActorEtcd.Specs.Support;
using ActorEtcd.TestKit;
using Xunit;
using static ActorEtcd.EtcdError;

namespace ActorEtcd.Specs.Host.TestKit;

/// <summary>A new failure needs a fault in <see cref="DocumentedFailure.All"/>, or a reason here.</summary>
public sealed partial class DocumentedFailuresSpec
{
    /// <summary>A program that does not ask for these never gets them, so a fault would be a false alarm.</summary>
    private static readonly EtcdError[] ChosenErrors =
    [
        // Its own request is wrong.
        EmptyKey, DuplicateKey, TooManyOps, RequestTooLarge, FutureRev,

        // It changes the members.
        MemberExist, PeerURLExist, MemberNotEnoughStarted, Unhealthy,

        // Its cluster has auth or prefix quotas, and the kit's has none.
        PermissionDenied, AuthFailed, PrefixQuotaExceeded,
    ];

    /// <summary>Neither the API's pages nor its doc comments name these.</summary>
    private static readonly EtcdError[] UndocumentedErrors =
    [
        KeyNotFound, ValueProvided, LeaseProvided, InvalidSortOption, LeaseExist, LeaseTTLTooLarge, MemberBadURLs,
        MemberNotFound, MemberNotLearner, LearnerNotReady, TooManyLearners, ClusterIdMismatch, RootUserNotExist,
        RootRoleNotExist, UserAlreadyExist, UserEmpty, UserNotFound, RoleAlreadyExist, RoleNotFound, RoleEmpty,
        NoPasswordUser, PermissionNotGiven, RoleNotGranted, PermissionNotGranted, AuthNotEnabled, InvalidAuthToken,
        InvalidAuthMgmt, AuthOldRevision, VerifyOnly, LeaderChanged, NotCapable, Corrupt, NotSupportedForLearner,
        BadLeaderTransferee, WrongDowngradeVersionFormat, InvalidDowngradeTargetVersion, ClusterVersionUnavailable,
        DowngradeInProcess, NoInflightDowngrade, UnknownMethod, EtcdError.Standby, StandbyLoading, StandbyConflict,
        StandbyStale,
    ];

    /// <summary>The application's own code or settings cause these, or an operator who restores under it.</summary>
    private static readonly string[] ChosenRows =
    [
        "The node cannot start", "If a serializer or an event adapter throws", "Of two actors with one persistence id",
        "So does an actor whose write would leave a gap",
    ];

    private static readonly string Manual = string.Join('\n', Repository.Files("docs/embedding", ".md")
        .Where(static page => Path.GetFileName(page) != "testkit.md").Select(Repository.Read));

    [Fact]
    public void Error_code_has_a_fault_or_a_reason_for_none() => Assert.Equal(
        Enum.GetValues<EtcdError>().Except([None]),
        DocumentedFailure.All.Select(static failure => failure.Error).OfType<EtcdError>().Distinct()
            .Concat(ChosenErrors).Concat(UndocumentedErrors).Order());

    [Fact]
    public void Error_code_that_counts_as_undocumented_is_named_nowhere()
    {
        var comments = string.Concat(Repository.Files("Host", ".cs").Select(Repository.Read)
            .Where(static code => code.Contains("namespace ActorEtcd.Client;", StringComparison.Ordinal)));

        Assert.Contains($"cref=\"EtcdError.{Compacted}\"", comments, StringComparison.Ordinal);
        Assert.DoesNotContain(UndocumentedErrors, error => Manual.Contains($"`{error}`", StringComparison.Ordinal)
            || comments.Contains($"cref=\"EtcdError.{error}\"", StringComparison.Ordinal));
    }

    [Fact]
    public void Row_about_failures_has_a_fault_or_a_reason_for_none()
    {
        string[] names = [.. Quotes()];
        var sections = Section().Matches(Manual);
        var rows = sections.SelectMany(static section => Row().Matches(section.Value), static (_, row) => row.Value);

        Assert.InRange(sections.Count, 4, int.MaxValue);
        Assert.All(rows, row => Assert.Contains(names, name => row.StartsWith(name, StringComparison.Ordinal)));
    }

    [Fact]
    public void Listed_failure_is_in_the_manual()
        => Assert.All(Quotes(), quote => Assert.Contains(quote, Manual.Replace('\n', ' '), StringComparison.Ordinal));

    [Fact]
    public void Default_schedule_has_every_kind_of_fault_once()
    {
        var schedule = new EtcdFaultSchedule();

        Assert.Equal(Enum.GetValues<EtcdFault>(), schedule.Faults.Order());
        Assert.Equal(schedule.Faults.Count, schedule.Rounds);
    }

    private static IEnumerable<string> Quotes() => DocumentedFailure.All
        .Where(static failure => failure.Error is null).Select(static failure => failure.Name).Concat(ChosenRows);

    [GeneratedRegex(@"^#+ (Fail|Guarantees).*?(?=^#|\z)", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Section();

    /// <summary>An item of a list, or a row of a table apart from its heading.</summary>
    [GeneratedRegex(@"(?<=^[-|] ).*$(?!\n\|-)", RegexOptions.Multiline)]
    private static partial Regex Row();
}
