using Newtonsoft.Json;

namespace ActorEtcd.Host.Api;

/// <summary>Makes Newtonsoft.Json, which is Akka's default serializer, fail at an <see cref="ILiveHandle"/>.</summary>
internal sealed class LiveHandleRefusal : JsonConverter
{
    public override bool CanConvert(Type objectType) => true;

    public override void WriteJson(JsonWriter writer, object? value, JsonSerializer serializer)
        => throw ILiveHandle.Refusal(value!.GetType());

    public override object ReadJson(
        JsonReader reader, Type objectType, object? existingValue, JsonSerializer serializer)
        => throw ILiveHandle.Refusal(objectType);
}
