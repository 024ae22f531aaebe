using System.Text.Json.Serialization;
using ActorEtcd.Backup;

namespace ActorEtcd.Host.Backup.Format;

/// <summary>The content of headers, manifests and markers. Property names are part of the format; readers skip unknown ones.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    GenerationMode = JsonSourceGenerationMode.Metadata,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(RunHeader))]
[JsonSerializable(typeof(BaseManifest))]
[JsonSerializable(typeof(BackupPoint))]
internal sealed partial class ArchiveJson : JsonSerializerContext;
