using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Remote;
using Akka.Remote.Serialization;

namespace ActorEtcd.Host.Member.Compatibility;

/// <summary>
/// Keeps readable what applications stored while release 0.2.0 gave members the serializers of Akka.Remote. Their ids also occur in
/// other journals and nested in Akka.Persistence's own messages, so the actor system must know them. Only a member's Protobuf messages
/// stay bound, because the default JSON would store their bytes fields unreadably after an upgrade.
/// </summary>
internal static class FormerSerializers
{
    private const int ProtobufId = 2;
    private const string Bindings = "akka.actor.serialization-bindings";

    private static readonly (int Id, string Name, Type Class)[] All =
    [
        (ProtobufId, "proto", typeof(ProtobufSerializer)),
        (16, "akka-misc", typeof(MiscMessageSerializer)),
        (17, "primitive", typeof(PrimitiveSerializers)),
    ];

    public static void AddTo(ExtendedActorSystem system, bool hasPeerTransport)
    {
        if (system.Provider is IRemoteActorRefProvider)
        {
            return;
        }

        // Akka reserves these ids, but lets an application use them.
        var taken = system.Settings.Config.GetConfig(Bindings).AsEnumerable()
            .Select(static binding => Type.GetType(binding.Key))
            .OfType<Type>()
            .Select(type => IdOf(system, type))
            .ToHashSet();
        var missing = All.Where(serializer => !taken.Contains(serializer.Id)).Select(static serializer => $$"""
            serializers.{{serializer.Name}} = "{{serializer.Class.FullName}}, Akka.Remote"
            serialization-identifiers { "{{serializer.Class.FullName}}, Akka.Remote" = {{serializer.Id}} }
            """);
        var bindsProtobuf = hasPeerTransport && !taken.Contains(ProtobufId);
        var binding = bindsProtobuf ? """serialization-bindings { "Google.Protobuf.IMessage, Google.Protobuf" = proto }""" : string.Empty;
        system.Settings.InjectTopLevelFallback($$"""
            akka.actor {
              serialization-settings.primitive.use-legacy-behavior = on
              {{string.Join('\n', missing)}}
              {{binding}}
            }
            """);
    }

    private static int? IdOf(ActorSystem system, Type type)
    {
        try
        {
            return system.Serialization.FindSerializerForType(type).Identifier;
        }
        catch (SerializationException)
        {
            // The application has turned this binding off.
            return null;
        }
    }
}
