using System.Collections.Immutable;
using ActorEtcd.Specs.Support;

namespace ActorEtcd.Specs.Processes.Support;

/// <summary>
/// Launches the members of a cluster as processes on loopback. It owns their directory, and every process that has been
/// a member. <see cref="MemberSettings.Together"/> and <see cref="MemberSettings.Joining"/> make their settings.
/// </summary>
internal abstract class ProcessCluster : IAsyncDisposable
{
    private readonly TempDir _dir = new();
    private volatile ImmutableList<MemberProcess> _owned = [];

    /// <summary>The end of the log of each present and former member.</summary>
    public string Logs => string.Join(
        '\n', _owned.Select(static member => $"===== {member.Settings.Name}\n{member.LogTail}"));

    protected string Root => _dir.Path;

    protected IReadOnlyList<MemberProcess> Owned => _owned;

    /// <summary>Runs the body of a spec; if it fails, the members' logs become part of the message.</summary>
    public async Task GuardAsync(Func<Task> body)
    {
        try
        {
            await body();
        }
        catch (Exception failure)
        {
            throw new InvalidOperationException($"{failure.Message}\n{Logs}", failure);
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var member in _owned)
        {
            await member.DisposeAsync();
        }

        await ReleaseAsync();
        _dir.Dispose();
    }

    /// <summary>Starts the members that are not running, and waits until all are ready.</summary>
    protected static Task StartTogetherAsync(IReadOnlyList<MemberProcess> members, TimeSpan? within = null)
    {
        foreach (var member in members.Where(static member => !member.IsRunning))
        {
            member.Start();
        }

        return Task.WhenAll(members.Select(member => member.WaitUntilReadyAsync(within)));
    }

    /// <summary>Makes a process, without starting it.</summary>
    protected MemberProcess Own(ServerKind kind, MemberSettings settings)
    {
        var member = MemberProcess.Of(kind, settings);
        _owned = _owned.Add(member);
        return member;
    }

    /// <summary>For the first start, after whose failure the spec has no cluster to dispose of.</summary>
    protected async Task StartOrDisposeAsync(Func<Task> start)
    {
        try
        {
            await start();
        }
        catch (Exception failure)
        {
            var logs = Logs;
            await DisposeAsync();
            throw new InvalidOperationException($"cluster did not start: {failure.Message}\n{logs}", failure);
        }
    }

    /// <summary>Releases what else the cluster holds, after its members and before its directory.</summary>
    protected virtual ValueTask ReleaseAsync() => ValueTask.CompletedTask;
}
