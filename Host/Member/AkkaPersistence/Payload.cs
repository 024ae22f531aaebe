using ActorEtcd.Host.Member.Compatibility;
using Akka.Actor;
using Akka.Serialization;

namespace ActorEtcd.Host.Member.AkkaPersistence;

/// <summary>An event or a snapshot as the application's serializer wrote it.</summary>
internal sealed record Payload(int SerializerId, string Manifest, byte[] Data)
{
    // Actor references are written with the system's address.
    public static Payload Of(ExtendedActorSystem system, object value, string? defaultSerializer = null) => Serialization.WithTransport(system, (system, value, defaultSerializer), static state =>
    {
        var serializer = state.system.Serialization.FindSerializerFor(state.value, state.defaultSerializer);
        serializer = serializer is NewtonSoftJsonSerializer ? FormerBindings.Find(state.system, state.value.GetType()) ?? serializer : serializer;
        return new Payload(serializer.Identifier, Serialization.ManifestFor(serializer, state.value) ?? string.Empty, serializer.ToBinary(state.value));
    });

    public static Payload Read(BinaryReader reader)
    {
        var (serializerId, manifest, length) = (reader.ReadInt32(), reader.ReadString(), reader.Read7BitEncodedInt());
        return length >= 0 && length <= reader.BaseStream.Length - reader.BaseStream.Position
            ? new Payload(serializerId, manifest, reader.ReadBytes(length))
            : throw new EndOfStreamException();
    }

    public void Write(BinaryWriter writer)
    {
        writer.Write(SerializerId);
        writer.Write(Manifest);
        writer.Write7BitEncodedInt(Data.Length);
        writer.Write(Data);
    }

    public object Deserialize(ActorSystem system) => system.Serialization.Deserialize(Data, SerializerId, Manifest);
}
