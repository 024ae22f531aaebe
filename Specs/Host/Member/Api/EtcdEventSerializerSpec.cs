using System.Security;
using ActorEtcd.Client;
using ActorEtcd.Specs.Persistence.Formats;
using ActorEtcd.Specs.Support;
using Akka.Actor;
using Hyperion;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Api;

public sealed class EtcdEventSerializerSpec : LongTimeoutTestKit
{
    private static readonly EtcdEntry Entry = new("a", new byte[] { 0, 0xff }, CreateRevision: 2, ModRevision: 5, Version: 3, new LeaseId(7));

    private readonly EtcdEventSerializer _serializer;

    public EtcdEventSerializerSpec() => _serializer = new EtcdEventSerializer((ExtendedActorSystem)Sys);

    public static TheoryData<object> Events { get; } =
    [
        new EtcdEvent(IsDelete: false, Entry),
        new EtcdEvent(IsDelete: true, Entry with { Value = default }, Entry),
        new EtcdWatchEnded(EtcdError.Compacted, Revision: 9),
    ];

    [Theory]
    [MemberData(nameof(Events))]
    public void Event_is_the_same_on_the_other_side(object message)
        => Assert.Equal(message, _serializer.FromBinary(_serializer.ToBinary(message), message.GetType()));

    [Fact]
    public void Events_with_the_former_assembly_name_are_read()
    {
        // The serializer rewrites these assembly names in type manifests, and must leave them alone in user data.
        var entry = Entry with { Key = "ActorEtcd.Member", Value = "ActorEtcd.Actors" };
        object[] events = [new EtcdEvent(IsDelete: true, entry, entry), new EtcdWatchEnded(EtcdError.Compacted, Revision: 9)];
        var recorded = Recorded.Lines("watch-events-0.1.0.txt").Where(static line => line.Length > 0);
        Assert.Equal(events, recorded.Select(line => _serializer.FromBinary(Convert.FromBase64String(line), null!)));
    }

    [Fact]
    public void Other_type_is_refused()
    {
        using var stream = new MemoryStream();
        new Serializer().Serialize(new Uri("http://localhost"), stream);
        Assert.ThrowsAny<SecurityException>(() => _serializer.FromBinary(stream.ToArray(), typeof(EtcdEvent)));
    }
}
