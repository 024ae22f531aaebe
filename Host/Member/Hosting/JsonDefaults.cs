using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActorEtcd.Host.Member.Hosting;

/// <summary>The options for JSON values whose caller gives none.</summary>
internal static class JsonDefaults
{
    // With its own defaults, the serializer writes a tuple as {} and reads names in camel case as missing.
    public static readonly JsonSerializerOptions Lenient = new()
    {
        IncludeFields = true,
        PropertyNameCaseInsensitive = true,
    };

    // An update writes the whole value, so it would delete or rename what its type does not have.
    public static readonly JsonSerializerOptions Lossless = new()
    {
        IncludeFields = true,
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
    };
}
