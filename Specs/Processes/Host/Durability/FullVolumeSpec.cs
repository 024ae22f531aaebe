using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Persistence.Segments;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;
using static ActorEtcd.Specs.Processes.Host.Durability.Workload;

namespace ActorEtcd.Specs.Processes.Host.Durability;

/// <summary>The runbook for a full disk works without anybody adding space.</summary>
public sealed class FullVolumeSpec : IAsyncLifetime, IDisposable
{
    private const int WalFileBytes = 8 << 20;
    private const int ValueBytes = 200_000;

    private readonly TempDir _dir = new();
    private readonly Workload _client = new();
    private readonly List<SmallVolume> _volumes = [];
    private MemberProcess[] _members = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => Task.WhenAll(_members.Select(static member => member.DisposeAsync().AsTask()));

    public void Dispose()
    {
        _volumes.ForEach(static volume => volume.Dispose());
        _dir.Dispose();
    }

    /// <summary>A third of every segment is deleted, so that no space comes back without copying.</summary>
    [SmallVolumeTheory]
    [InlineData(1, 0, true)]
    [InlineData(3, 20, false)]
    [LongInlineData(1, 0, false)]
    [LongInlineData(1, 20, true)]
    [LongInlineData(3, 0, true)]
    public async Task Delete_revoke_compact_and_defragment_on_a_full_volume_make_puts_work_again(int members, int walMebibytes, bool restarts)
    {
        var member = await StartAsync([.. Enumerable.Repeat(60 - walMebibytes, members)], walMebibytes);
        var lease = await CallAsync(member, EtcdMethods.LeaseGrant, new LeaseGrantRequest { TTL = 3600 });
        await _client.PutAsync(member, "0/leased", ValueBytes, lease.ID);
        await PutUntilRefusedAsync(member, static i => $"{i % 3}/{i}");
        await FillVolumesAsync();
        if (restarts)
        {
            await RestartAsync();
        }

        await CallAsync(member, EtcdMethods.LeaseRevoke, new LeaseRevokeRequest { ID = lease.ID });
        await _client.DeleteAsync(member, "0/");
        await CompactAsync(member);
        await CallAsync(member, EtcdMethods.Defragment, new DefragmentRequest());
        await CallAsync(member, EtcdMethods.Alarm, new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Deactivate, Alarm = AlarmType.Nospace });

        await PutThroughEachAsync();
        await RestartAsync();
    }

    [SmallVolumeTheory]
    [InlineData(26)]
    [LongInlineData(60)]
    public async Task Volume_filled_with_history_recovers_by_compaction_alone_each_time(int mebibytes)
    {
        var member = await StartAsync([mebibytes], walMebibytes: 0);
        for (var round = 0; round < 3; round++)
        {
            await PutUntilRefusedAsync(member, static _ => "key");
            await CompactAsync(member);
            await _client.PutEventuallyAsync(member, "key");
        }

        await RestartAsync();
    }

    [SmallVolumeTheory]
    [Trait("Category", "Long")]
    [InlineData(10)]
    [LongInlineData(17)]
    public async Task Wal_volume_without_space_for_the_next_file_is_reused(int walMebibytes)
    {
        var member = await StartAsync([100], walMebibytes);
        _volumes[1].Fill();
        for (var i = 0; i < 3 * WalFileBytes / ValueBytes; i++)
        {
            await _client.PutEventuallyAsync(member, $"{i}", ValueBytes);
        }

        await RestartAsync();
    }

    [SmallVolumeTheory]
    [Trait("Category", "Long")]
    [InlineData(30)]
    public async Task Member_with_space_refuses_puts_while_the_other_two_are_full(int mebibytes)
    {
        var spacious = await StartAsync([200, mebibytes, mebibytes], walMebibytes: 0);
        await Poll.UntilAsync("a refusal", WaitTimeout, async () =>
        {
            // The first refusals end when a checkpoint deletes a WAL file.
            await PutUntilRefusedAsync(_members[1], static _ => "key");
            await PutUntilRefusedAsync(_members[2], static _ => "key");
            return await IsRefusedAsync(spacious, "key", bytes: 10);
        });

        await CompactAsync(spacious);
        await PutThroughEachAsync();
    }

    private async Task<MemberProcess> StartAsync(int[] mebibytes, int walMebibytes)
    {
        _members = ClusterOf(mebibytes.Select((size, place) => MemberSettings.Alone(Mount(size), $"m{place}") with
        {
            ExtraArguments = [.. ScaledTo(WalFileBytes, _dir), .. walMebibytes == 0 ? Array.Empty<string>() : ["--wal-dir", $"{Mount(walMebibytes)}/wal"]],
        }));
        await Task.WhenAll(_members.Select(static member => member.StartAndWaitAsync()));
        return _members[0];
    }

    private string Mount(int mebibytes)
    {
        _volumes.Add(new SmallVolume(mebibytes));
        return _volumes[^1].Path;
    }

    // A checkpoint that is still running may have released the reserve. No member survives losing that space to another program, so
    // a filler that may have taken it tries again.
    private async Task FillVolumesAsync()
    {
        const int twoSegments = WalFileBytes / 2;
        foreach (var volume in _volumes)
        {
            string[] reserves =
            [
                .. _members.Select(static member => Path.Combine(member.Settings.DataDir, "member", DiskReserve.FileName))
                    .Where(reserve => reserve.StartsWith(volume.Path, StringComparison.Ordinal)),
            ];
            bool IsReserveHeld() => reserves.All(static reserve => new FileInfo(reserve).Length >= twoSegments);
            await Poll.UntilAsync("a full volume whose member holds its reserve", WaitTimeout, () =>
            {
                volume.Free();
                if (!IsReserveHeld())
                {
                    return Task.FromResult(false);
                }

                volume.Fill();
                return Task.FromResult(IsReserveHeld());
            });
        }
    }

    private async Task RestartAsync()
    {
        await Task.WhenAll(_members.Select(static member => member.KillAsync()));
        Array.ForEach(_members, static member => member.Start());
        await Task.WhenAll(_members.Select(_client.VerifyAsync));
    }

    private async Task PutThroughEachAsync()
    {
        for (var i = 0; i < 9; i++)
        {
            await _client.PutEventuallyAsync(_members[i % _members.Length], $"after/{i}", ValueBytes);
        }
    }

    // The WAL may also refuse for a moment, until the next checkpoint.
    private async Task PutUntilRefusedAsync(MemberProcess member, Func<int, string> key)
    {
        var next = 0;
        await Poll.UntilAsync("the volume to fill", WaitTimeout, async () =>
        {
            while (!await IsRefusedAsync(member, key(next), ValueBytes))
            {
                next++;
            }

            return member.Log.Contains("the data volume is full", StringComparison.Ordinal);
        });
    }

    private async Task<bool> IsRefusedAsync(MemberProcess member, string key, int bytes) =>
        await Record.ExceptionAsync(() => _client.PutAsync(member, key, bytes)) switch
        {
            null => false,
            GrpcCallException { Code: StatusCode.ResourceExhausted } => true,
            var failure => throw new InvalidOperationException(member.LogTail, failure),
        };
}
