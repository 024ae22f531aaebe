using System.Text.RegularExpressions;
using ActorEtcd.Apply;
using ActorEtcd.Client;
using ActorEtcd.Dispatch;
using ActorEtcd.Log;
using ActorEtcd.Raft;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Host.Repo;

/// <summary>Messages left over at shutdown must not be logged as dead letters.</summary>
public sealed partial class NodeMessagesSpec
{
    /// <summary>Failure reports, which should be logged if undelivered.</summary>
    private static readonly string[] AreNews = [nameof(LogUnusable), nameof(StateCorrupted)];

    [Fact]
    public void Dead_letters_between_stopped_actors_are_not_logged()
    {
        var types = typeof(INodeMessage).Assembly.GetTypes()
            .Concat(typeof(Etcd).Assembly.GetTypes().Concat(typeof(EtcdLease).Assembly.GetTypes())
                .Where(static type => type.Namespace == typeof(Etcd).Namespace))
            .Where(static type => !type.IsAssignableTo(typeof(RaftEffect)))
            .ToLookup(static type => type.Name);
        string[] sent =
        [
            .. Repository.ActorFiles()
                .SelectMany(static file => SentMessage().Matches(Repository.Code(file)).Concat(Handled().Matches(Repository.Code(file))))
                .Select(static sent => sent.Groups["name"].Value)
                .Distinct(),
        ];
        string[] loud =
        [
            .. sent.SelectMany(name => types[name])
                .Where(static type => !type.IsAssignableTo(typeof(INodeMessage)))
                .Select(static type => type.Name)
                .Order(StringComparer.Ordinal),
        ];

        Assert.Contains(nameof(ApplyCommitted), sent);
        Assert.Contains("Sweep", sent);
        Assert.True(loud.SequenceEqual(AreNews), string.Join(", ", loud));
    }

    [Fact]
    public void No_actor_has_timers_that_hide_their_messages()
        => Assert.DoesNotContain(Repository.ActorFiles(), static file => TimerOfFsm().IsMatch(Repository.Code(file)));

    [GeneratedRegex(@"(\.Tell\(|\bTimers\.Start\w+\([^;]*?,\s*)(new (?<name>[A-Z]\w+)\(|(\w+\.)*(?<name>[A-Z]\w+)\.Instance\b)")]
    private static partial Regex SentMessage();

    /// <summary>Some are sent through a variable: their actor has a case for them.</summary>
    [GeneratedRegex(@"(?<=\bvoid OnReceive\([^}]*?)\bcase (\w+\.)*(?<name>[A-Z]\w+)\b")]
    private static partial Regex Handled();

    [GeneratedRegex(@"\bSetTimer\(")]
    private static partial Regex TimerOfFsm();
}
