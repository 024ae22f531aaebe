using System.Text.Json;
using System.Text.Json.Serialization;
using ActorEtcd.Host.Config;
using ActorEtcd.Persistence.Files;

namespace ActorEtcd.Host.Tools.Proxy;

/// <summary>A proxy's stored view of its cluster, as JSON in <c>proxy/cluster</c>: etcd's <c>PeerURLs</c>, and <c>ClientURLs</c>.</summary>
internal sealed class ProxyFile(string dataDirectory)
{
    private readonly string _directory = Path.Combine(dataDirectory, "proxy");

    /// <summary>Whether a proxy has used the data directory, even unsuccessfully.</summary>
    public bool HasDirectory => Directory.Exists(_directory);

    public bool Exists => File.Exists(FilePath);

    /// <summary>The mode of the last start with <c>--proxy</c>, which a start without the flag keeps.</summary>
    public bool IsReadOnly
    {
        get => File.Exists(ReadOnlyPath);
        set
        {
            if (value)
            {
                CreateDirectory();
                DurableFiles.Replace(ReadOnlyPath, []);
            }
            else if (IsReadOnly)
            {
                File.Delete(ReadOnlyPath);
            }
        }
    }

    private string ReadOnlyPath => Path.Combine(_directory, "readonly");

    private string FilePath => Path.Combine(_directory, "cluster");

    /// <exception cref="ConfigException">The file is not valid JSON of that form.</exception>
    public (IReadOnlyList<string> PeerUrls, IReadOnlyList<string> ClientUrls) Read()
    {
        try
        {
            var content = JsonSerializer.Deserialize(File.ReadAllBytes(FilePath), ProxyFileJson.Default.Content);
            return (content?.PeerURLs ?? [], content?.ClientURLs ?? []);
        }
        catch (JsonException malformed)
        {
            throw new ConfigException($"{FilePath} is corrupt: {malformed.Message}; remove it to discover the cluster again");
        }
    }

    public void Write(IEnumerable<string> peerUrls, IEnumerable<string> clientUrls)
    {
        CreateDirectory();
        DurableFiles.Replace(FilePath, JsonSerializer.SerializeToUtf8Bytes(new Content([.. peerUrls], [.. clientUrls]), ProxyFileJson.Default.Content));
    }

    private void CreateDirectory()
    {
        DurableFiles.CreateDirectory(dataDirectory);
        DurableFiles.CreateDirectory(_directory);
    }

    internal sealed record Content(string[] PeerURLs, string[] ClientURLs);
}

[JsonSerializable(typeof(ProxyFile.Content))]
internal sealed partial class ProxyFileJson : JsonSerializerContext;
