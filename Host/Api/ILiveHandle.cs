using System.Runtime.Serialization;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActorEtcd.Host.Api;

/// <summary>An object that works only in its process. Serializers fail, where they would make a useless copy.</summary>
[Newtonsoft.Json.JsonConverter(typeof(LiveHandleRefusal))]
internal interface ILiveHandle : IJsonOnSerializing
{
    static SerializationException Refusal(Type type) => new(
        $"{type.Name} works only in its own process and cannot be serialized; "
        + "send data instead, such as a key, a lease ID, a fencing revision or a TxnRequest");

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
