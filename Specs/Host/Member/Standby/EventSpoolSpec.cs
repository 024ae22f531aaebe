using ActorEtcd.Host.Member.Standby;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Standby;

public sealed class EventSpoolSpec : IDisposable
{
    private readonly TempDir _dir = new();

    private string FilePath => Path.Combine(_dir.Path, "events");

    public void Dispose() => _dir.Dispose();

    [Fact]
    public void Spool_that_is_full_keeps_its_responses_in_order_and_leaves_no_file_once_they_are_taken()
    {
        using var spool = new EventSpool(FilePath, bytesMax: 25);
        spool.Add(new WatchResponse { WatchId = 1 });
        spool.Add(new WatchResponse { WatchId = 2 });

        Assert.Throws<IOException>(() => spool.Add(new WatchResponse { WatchId = 3 }));

        Assert.Equal((1L, 2L), (spool.Take()!.WatchId, spool.Take()!.WatchId));
        Assert.Null(spool.Take());
        Assert.False(File.Exists(FilePath));
    }

    [Fact]
    public void Spool_that_never_empties_stays_within_its_limit_and_takes_any_backlog_of_half_that()
    {
        const int BytesMax = 400;
        var seed = SpecEnvironment.NextSeed();
        var (random, backlog) = (new Random(seed), new Queue<WatchResponse>());
        using var spool = new EventSpool(FilePath, BytesMax);
        for (var id = 1; id < 2000; id++)
        {
            var response = new WatchResponse { WatchId = id, CancelReason = new string('x', random.Next(20)) };
            if (Record.Exception(() => spool.Add(response)) is null)
            {
                backlog.Enqueue(response);
            }
            else
            {
                var bytes = backlog.Sum(static waiting => waiting.CalculateSize() + 8);
                Assert.True(bytes > BytesMax / 2, $"seed {seed}: full with {bytes} bytes");
            }

            while (backlog.Count > 1 && random.Next(2) == 0)
            {
                Assert.True(backlog.Dequeue().Equals(spool.Take()), $"seed {seed}: a wrong response");
            }
        }

        Assert.InRange(new FileInfo(FilePath).Length, 0, BytesMax);
    }

    [UnixFact("writes to a file that is open elsewhere")]
    public void Response_with_any_changed_byte_is_refused()
    {
        for (var offset = 0; offset < 10; offset++)
        {
            using var spool = new EventSpool(FilePath, bytesMax: 100);
            spool.Add(new WatchResponse { WatchId = 1 });
            using var file = File.OpenHandle(FilePath, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
            RandomAccess.Write(file, [0x7f], offset);

            Assert.Throws<IOException>(() => spool.Take());
        }
    }
}
