using System.Runtime.Serialization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Akka.Actor;
using Akka.Util;

namespace ActorEtcd.Host.Member.Api;

/// <summary>An object that works only in its process. Serializers fail, where they would make a useless copy.</summary>
internal interface ILiveHandle : ISurrogated, IJsonOnSerializing, INoSerializationVerificationNeeded
{
    static SerializationException Refusal(Type type) => new(
        $"{type.Name} works only in its own process and cannot be serialized; "
        + "send data instead, such as a key, a lease ID, a fencing revision or a TxnRequest");

    ISurrogate ISurrogated.ToSurrogate(ActorSystem system) => throw Refusal(GetType());

    void IJsonOnSerializing.OnSerializing() => throw Refusal(GetType());
}

/// <summary>The same for the interfaces of handles, because System.Text.Json goes by the declared type.</summary>
internal sealed class LiveHandleConverter<T> : JsonConverter<T>
{
    public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
        => throw ILiveHandle.Refusal(typeof(T));

    public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options)
        => throw ILiveHandle.Refusal(typeof(T));
}
