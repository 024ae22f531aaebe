using ActorEtcd.Members;

namespace ActorEtcd.TestKit;

/// <summary>Client-only instances.</summary>
public sealed partial class EtcdCluster
{
    private readonly Lock _clientsGate = new();

    /// <summary>The instances that run the application without a node, including killed ones.</summary>
    public IReadOnlyList<EtcdMember> Clients { get; private set; } = [];

    /// <summary><see cref="Members"/> and <see cref="Clients"/>.</summary>
    public IReadOnlyList<EtcdMember> Instances => [.. Members, .. Clients];

    /// <summary>
    /// Starts the application without a node, and waits until it reaches the store. Each time that it starts, its endpoints are the
    /// current members. Link faults apply to its connections to them.
    /// </summary>
    /// <exception cref="InvalidOperationException">The members have no client listeners.</exception>
    /// <exception cref="TimeoutException">It does not reach the store within <see cref="OperationTimeout"/>.</exception>
    public async Task<EtcdMember> AddClientAsync(CancellationToken cancellationToken = default)
    {
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        if (!_options.HasClientListeners)
        {
            throw new InvalidOperationException(
                $"the members have no client listeners; start the cluster with {nameof(EtcdClusterOptions)}.{nameof(EtcdClusterOptions.ServeClients)}");
        }

        var client = NewClient();
        await client.RestartAsync(cancellationToken).ConfigureAwait(false);
        return client;
    }

    private string ClientUrlOf(int number) => _urls.Of(Path.Combine(_data.FullName, $"{number}-clients.sock"));

    private EtcdMember NewClient()
    {
        lock (_clientsGate)
        {
            var number = Clients.Count + 1;
            var name = $"client-{number}";
            var id = ClusterIdentity.MemberId([name], Token);
            var client = new EtcdMember(name, node: null, number, id, _options.Seed, _links, _options)
            {
                OpenRelays = () => [.. Members.Select(member => new ClientRelay(_links, id, member.Id, ClientUrlOf(member.Number)))],
            };
            Clients = [.. Clients, client];
            return client;
        }
    }
}
