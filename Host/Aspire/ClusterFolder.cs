namespace Aspire.Hosting;

/// <summary>
/// Holds the members' data directories and a list of their peer URLs. A cluster stores those URLs, so its members would
/// not find each other if a later run chose new ports.
/// </summary>
internal sealed class ClusterFolder : IDisposable
{
    private readonly ActorEtcdResource _cluster;
    private readonly string _path;
    private readonly string[] _peerUrls;

    /// <param name="stopped">Deletes temporary data. An AppHost's <c>Run</c> does not dispose its services.</param>
    public ClusterFolder(ActorEtcdResource cluster, CancellationToken stopped)
    {
        _cluster = cluster;
        _path = cluster.DataDirectory ?? Directory.CreateTempSubdirectory("actor-etcd-").FullName;
        Directory.CreateDirectory(_path);
        var list = Path.Combine(_path, "peer-urls");
        if (!File.Exists(list))
        {
            var urls = cluster.Members.Select(static _ => $"http://127.0.0.1:{LoopbackPorts.ForPeers()}");
            File.WriteAllLines(list, urls);
        }

        // Two new members beside an old one would form a second, empty cluster behind the same connection string.
        _peerUrls = File.ReadAllLines(list);
        if (_peerUrls.Length != cluster.Members.Count)
        {
            throw new DistributedApplicationException(
                $"{_path} holds a cluster of {_peerUrls.Length}, but '{cluster.Name}' has {cluster.Members.Count}. " +
                $"Pass members: {_peerUrls.Length}, or choose another directory for an empty cluster.");
        }

        stopped.Register(Dispose);
    }

    public void Configure(int index, Dictionary<string, object> environment)
    {
        var client = _cluster.Members[index].GetEndpoint(ActorEtcdResource.ClientEndpoint);
        environment["ETCD_NAME"] = NameOf(index);
        environment["ETCD_DATA_DIR"] = Path.Combine(_path, NameOf(index));
        environment["ETCD_LISTEN_CLIENT_URLS"] = client;
        environment["ETCD_ADVERTISE_CLIENT_URLS"] = client;
        environment["ETCD_LISTEN_PEER_URLS"] = _peerUrls[index];
        environment["ETCD_INITIAL_ADVERTISE_PEER_URLS"] = _peerUrls[index];
        environment["ETCD_INITIAL_CLUSTER"] = string.Join(',', _peerUrls.Select((url, one) => $"{NameOf(one)}={url}"));

        // Aspire shows every line of stderr as an error.
        environment["ETCD_LOG_OUTPUTS"] = "stdout";
    }

    public void Dispose()
    {
        try
        {
            if (_cluster.DataDirectory is null)
            {
                Directory.Delete(_path, recursive: true);
            }
        }
        catch (IOException)
        {
            // A member may still be stopping. Leftover temporary files must not fail the AppHost's shutdown.
        }
    }

    // Independent of the resource's name, so that renaming the resource keeps its data.
    private static string NameOf(int index) => $"member-{index + 1}";
}
