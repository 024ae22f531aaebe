using ActorEtcd.Auth;
using ActorEtcd.Client;
using ActorEtcd.Messages;
using ActorEtcd.Specs.Support;
using Akka.Coordination;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Embedding;

/// <summary>With auth enabled the application keeps the rights of root, and no client gains them.</summary>
public sealed class EmbeddedAuthSpec : IDisposable
{
    private readonly TempDir _data = new();

    [Fact]
    public async Task Application_with_auth_enabled_reads_writes_watches_and_locks()
    {
        await using var application = Application.Start(_data);
        var etcd = application.Etcd;
        var node = await etcd.Node.WaitAsync(Application.WaitTimeout);
        await using var earlier = await etcd.GrantLeaseAsync(TimeSpan.FromMinutes(1));
        await node.AuthAsync(new AuthRequest.UserAdd("root", "", true), Credentials.Internal);
        await node.AuthAsync(new AuthRequest.UserGrantRole("root", "root"), Credentials.Internal);

        // Each put is submitted under an auth state that is out of date when it is applied.
        foreach (var change in new AuthRequest[] { new AuthRequest.Enable(), new AuthRequest.UserAdd("ann", "", true) })
        {
            await Task.WhenAll(node.AuthAsync(change, Credentials.Internal).AsTask(), etcd.PutAsync("raced", "1"));
        }

        using var deadline = new CancellationTokenSource(Application.WaitTimeout);
        await using var events = etcd.WatchAsync(EtcdRange.Key("k"), cancellationToken: deadline.Token).GetAsyncEnumerator();
        await etcd.PutAsync("k", "v", earlier.Id);
        Assert.True(await events.MoveNextAsync());
        Assert.True((await node.LeaseRenewAsync(earlier.Id, Credentials.Internal)).RemainingSeconds > 0);
        Assert.Single((await node.LeaseTimeToLiveAsync(earlier.Id, withKeys: true, Credentials.Internal)).Keys);
        Assert.True(await etcd.DeleteAsync("k"));
        await (await etcd.LockAsync("job")).DisposeAsync();
        Assert.Equal(0, await etcd.CountAsync(EtcdRange.Prefix("job")));
        Assert.True(await LeaseProvider.Get(application.System).GetLease("job", "akka.etcd.coordination", "me").Acquire());

        var put = new PutRequest("raced", "2");
        Assert.Equal(EtcdError.UserEmpty, (await Assert.ThrowsAsync<EtcdException>(() => node.PutAsync(put).AsTask())).Error);
        Assert.Equal(EtcdError.PermissionDenied, (await Assert.ThrowsAsync<EtcdException>(() => node.PutAsync(put, new Credentials(null, "ann")).AsTask())).Error);

        // Replaying the log decides the same way.
        await etcd.RestartAsync().WaitAsync(Application.WaitTimeout);
        Assert.Equal("1", await etcd.GetAsync("raced"));
    }

    public void Dispose() => _data.Dispose();
}
