using System.Collections.Concurrent;
using ActorEtcd.Host.Member.Arbiter;
using ActorEtcd.Host.Member.Backup;
using ActorEtcd.Host.Member.Runtime;
using ActorEtcd.Host.Member.Runtime.Launching;
using ActorEtcd.Members;
using ActorEtcd.Nodes;
using ActorEtcd.Persistence;
using ActorEtcd.Persistence.DataDir;
using ActorEtcd.Raft.Arbiter;
using ActorEtcd.Specs.Host.Member.Lifecycle;
using ActorEtcd.Specs.Support;
using Akka.Event;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Runtime;

/// <summary>What a launch connects its node to, without the node.</summary>
public sealed class LaunchResourcesSpec()
    : LongTimeoutTestKit(PersistenceConfig.Default().WithFallback(EtcdConfig.Default()))
{
    private readonly ConcurrentQueue<(LogLevel Level, string Text)> _lines = [];

    [Fact]
    public async Task Server_logs_the_lines_about_its_peers_that_scripts_wait_for()
    {
        using var rig = new StartRig();
        await using var member = await OpenAsync(rig, arbiter: null);
        await using var resources = ResourcesOf(member, out var node);
        _lines.Clear();

        node.Reachability.Changed!(new MemberId(2), true);
        node.Reachability.Changed!(new MemberId(2), false);

        (LogLevel, string)[] expected =
        [
            (LogLevel.InfoLevel, "peer became active"),
            (LogLevel.InfoLevel, "established TCP streaming connection with remote peer"),
            (LogLevel.WarningLevel, "peer became inactive"),
        ];
        Assert.Equal(expected, _lines);
    }

    [Fact]
    public async Task Disposal_waits_for_the_members_file_and_closes_the_arbiter()
    {
        using var rig = new StartRig();
        using var arbiter = new Arbiter();
        await using var member = await OpenAsync(rig, arbiter);

        await using (ResourcesOf(member, out var node))
        {
            node.MembersChanged!(rig.Running);
        }

        Assert.Equal(3, MembersFile.Read(member.Start.Directory).Known.Members.Count);
        Assert.True(arbiter.IsDisposed);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Member_gets_the_record_unless_its_data_lists_it_at_another_url(bool isListed)
    {
        using var rig = new StartRig();
        using var arbiter = new Arbiter();
        var first = await rig.StartAsync(rig.Alone);
        var listed = first.Known.Find(first.Self)! with { Id = isListed ? first.Self : new(2), PeerUrls = [rig.B.Url] };
        (first.Members with { Known = MemberTable.Of(first.ClusterId, [listed]) }).Write(first.Directory);
        await using var member = await OpenAsync(rig, arbiter);
        await using var resources = ResourcesOf(member, out var node);
        TaskCompletionSource<ArbiterResponse> response = new(TaskCreationOptions.RunContinuationsAsynchronously);

        node.Raft.Arbiter!.Begin(new ArbiterCall.Read(1), response.SetResult);

        Assert.Equal(isListed, (await response.Task).Record is null);
    }

    private Task<MemberRuntime> OpenAsync(StartRig rig, Arbiter? arbiter) => MemberRuntime.OpenAsync(
        MemberLaunchSpec.DefaultSettings() with { Startup = rig.Alone, Records = arbiter },
        (level, text, _) => _lines.Enqueue((level, text)),
        default);

    private LaunchResources ResourcesOf(MemberRuntime member, out EtcdSettings node)
    {
        var backup = new MemberBackup(settings: null, Sys, static (_, _) => { });
        var resources = new LaunchResources(member, Sys, backup, surface: null);
        var parts = new LaunchParts(resources, null, backup, null!, TimeProvider.System);
        node = resources.Open(new MemberLaunch(member, Sys, parts) { Number = 1, MayRecover = true });
        return resources;
    }

    private sealed class Arbiter : IRecordStore
    {
        public bool IsDisposed { get; private set; }

        public string? Read(string name) => "epoch 1 open";

        public string? Swap(string name, string? expected, string replacement) => throw new NotSupportedException();

        public void Delete(string name) => throw new NotSupportedException();

        public void Dispose() => IsDisposed = true;
    }
}
