using ActorEtcd.Client;
using ActorEtcd.Specs.Support;
using Akka.Persistence.Journal;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Embedding;

/// <summary>If Akka.NET cannot create a component, start-up fails with the cause instead of hanging.</summary>
public sealed class NodeThatCannotBeMadeSpec : IDisposable
{
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(10);

    private readonly TempDir _data = new();

    [Theory]
    [InlineData("akka.persistence.journal.etcd-wal.class = \"No.Such, ActorEtcd.Member\"", "No.Such")]
    [InlineData("akka.persistence.snapshot-store.etcd-snap.class = \"No.Such, ActorEtcd.Member\"", "No.Such")]
    [InlineData("akka.etcd.dispatcher.executor = \"No.Such, ActorEtcd.Member\"", "No.Such")]
    [InlineData("akka.etcd.blocking-io-dispatcher.type = \"No.Such, ActorEtcd.Member\"", "No.Such")]
    [InlineData("akka.persistence.journal.etcd-wal.dispatcher.executor = \"No.Such, ActorEtcd.Member\"", "No.Such")]
    [InlineData("akka.persistence.journal.etcd-wal.class = \"ActorEtcd.Specs.Host.Member.Embedding.NodeThatCannotBeMadeSpec+BrokenJournal, ActorEtcd.Specs.Host\"", "journal")]
    public async Task Missing_part_fails_the_start_by_its_name(string setting, string named)
    {
        await using var application = Application.Start(_data, setting);
        var failure = await Assert.ThrowsAsync<NodeFailedException>(() => application.Etcd.Node.WaitAsync(Soon));
        Assert.Contains(named, failure.Message, StringComparison.Ordinal);
        Assert.False(application.System.WhenTerminated.IsCompleted);
    }

    public void Dispose() => _data.Dispose();

    public sealed class BrokenJournal : MemoryJournal
    {
        public BrokenJournal() => throw new InvalidOperationException("no journal today");
    }
}
