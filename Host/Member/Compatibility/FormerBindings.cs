using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Configuration;
using Akka.Remote;
using Akka.Remote.Serialization;
using Akka.Serialization;

namespace ActorEtcd.Host.Member.Compatibility;

/// <summary>
/// The serialization bindings that release 0.2.0 gave to members through Akka.Remote. The plug-in prefers them on every instance,
/// because JSON alters some of these values: a string that looks like a date comes back as one.
/// </summary>
internal sealed class FormerBindings : IExtension
{
    private readonly List<(Type Type, Serializer Serializer)> _bindings = [];
    private readonly ConcurrentDictionary<Type, Serializer?> _found = new();

    private FormerBindings(ExtendedActorSystem system)
    {
        var config = system.Settings.Config;
        if (system.Provider is IRemoteActorRefProvider)
        {
            return;
        }

        var remote = ConfigurationFactory.FromResource<RemoteSettings>("Akka.Remote.Configuration.Remote.conf").GetConfig("akka.actor.serialization-bindings");
        Add("primitive", () => new PrimitiveSerializers(system, config.GetConfig("akka.actor.serialization-settings.primitive")));
        Add("proto", () => new ProtobufSerializer(system));
        Add("akka-misc", () => new MiscMessageSerializer(system));

        // The application may use the name or the id for a serializer of its own.
        void Add<T>(string name, Func<T> create)
            where T : Serializer
        {
            if (Type.GetType(config.GetString($"akka.actor.serializers.{name}", string.Empty)) == typeof(T))
            {
                Serializer serializer = create();
                _bindings.AddRange(remote.AsEnumerable().Where(pair => pair.Value.GetString() == name).Select(static pair => Type.GetType(pair.Key)).OfType<Type>().Select(type => (type, serializer)));
            }
        }
    }

    public static Serializer? Find(ActorSystem system, Type type)
    {
        var former = system.GetExtension<FormerBindings>() ?? system.WithExtension<FormerBindings, Provider>();
        return former._found.GetOrAdd(type, static (type, bindings) => bindings.Find(binding => type.IsAssignableTo(binding.Type)).Serializer, former._bindings);
    }

    private sealed class Provider : ExtensionIdProvider<FormerBindings>
    {
        public override FormerBindings CreateExtension(ExtendedActorSystem system) => new(system);
    }
}
