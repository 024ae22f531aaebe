using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Specs.Actors.Apply;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Host.Backup;

/// <summary>Bases and the log on a link whose bandwidth all uploads share, in virtual time.</summary>
public sealed class SlowLinkSpec
{
    private const int ObjectBytes = 1024;

    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan PutTimeout = TimeSpan.FromSeconds(15);

    private readonly BackupRig _rig = new BackupRig { ObjectBytes = ObjectBytes, FeedBytes = 16 * ObjectBytes }.Start();
    private readonly List<Upload> _uploads = [];

    /// <summary>A piece may take 15 s. Alone it takes 6 s, but four together would all time out.</summary>
    [Fact]
    public async Task Base_on_a_link_that_is_too_slow_for_parallel_pieces_fails_at_most_once()
    {
        Write(60);

        await RunUntilBaseAsync(ticksPerObject: 24, static _ => { });

        Assert.InRange(_rig.Leader.Status.Failures, 0, 1);
        await _rig.AssertRestorableAsync();
    }

    /// <summary>Two puts are as large as a piece.</summary>
    [Fact]
    public async Task Base_beside_writes_at_half_of_the_bandwidth_leaves_no_gap()
    {
        Write(300);

        await RunUntilBaseAsync(ticksPerObject: 2, tick => Write(tick % 2));

        Assert.Equal(0, _rig.Leader.Status.Gaps);
        Assert.Single((await _rig.AssertRestorableAsync()).Ranges);
    }

    private void Write(int puts)
    {
        for (; puts > 0; puts--)
        {
            _rig.Commit(AppliedStore.Put($"k{_rig.Entries.Count}", new string('v', 450)));
        }
    }

    // Without the test's synchronization context, so that the uploader goes on as soon as an upload ends.
    private Task RunUntilBaseAsync(int ticksPerObject, Action<int> write) => Task.Run(async () =>
    {
        var uploader = _rig.Leader.Uploader!;
        _rig.Target.Before = (verb, name) => verb == "PUT" && IsLarge(name) ? Begin(name) : Task.CompletedTask;
        var step = uploader.StepAsync();
        for (var tick = 0; _rig.Target.Names(".base").Length == 0; tick++)
        {
            Assert.True(tick < 2000, $"no base was stored: {string.Join('\n', _rig.Leader.Log)}");
            step = step.IsCompleted ? uploader.StepAsync() : step;

            // A base runs on another thread, and must not be charged for the time that this one takes.
            await Poll.UntilAsync("an upload", WaitTimeout, () => Task.FromResult(
                Running().Length > 0 || uploader.Settled.IsCompleted));
            write(tick);
            _rig.Clock.Advance(BackupRig.Tick);
            Transfer(1.0 / ticksPerObject);
        }

        _rig.Target.Before = null;
        Transfer(double.MaxValue);
        await step;
        await _rig.RunAsync();

        static bool IsLarge(string name) => !name.Contains("/runs/", StringComparison.Ordinal);
    });

    private Task Begin(string name)
    {
        var isLog = name.Contains("/log/", StringComparison.Ordinal);
        var puts = isLog && ObjectNames.RangeOf(Path.GetFileName(name)) is { } log ? log.Last - log.First + 1 : 2;
        lock (_uploads)
        {
            _uploads.Add(new Upload { Left = puts / 2.0, Deadline = _rig.Clock.GetUtcNow() + PutTimeout });
            return _uploads[^1].Done.Task;
        }
    }

    private Upload[] Running()
    {
        var now = _rig.Clock.GetUtcNow();
        lock (_uploads)
        {
            return [.. _uploads.Where(upload => !upload.Done.Task.IsCompleted && now < upload.Deadline)];
        }
    }

    private void Transfer(double objects)
    {
        var running = Running();
        foreach (var upload in running)
        {
            upload.Left -= objects / running.Length;
            if (upload.Left < 0.001)
            {
                upload.Done.SetResult();
            }
        }
    }

    private sealed class Upload
    {
        public TaskCompletionSource Done { get; } = new();

        public DateTimeOffset Deadline { get; init; }

        public double Left { get; set; }
    }
}
