using System.Diagnostics;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Google.Protobuf;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Cluster;

/// <summary>Auth on three members: tokens are valid on every member, and users and roles survive restarts and downtime.</summary>
public sealed class AuthClusterSpec
{
    private const int Puts = 400;
    private const int TokenSeconds = 4;

    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Tokens_are_good_at_every_member_and_users_outlive_restarts()
    {
        await using ThreeNodeCluster cluster = await ThreeNodeCluster.StartAsync(
            SpecEnvironment.ServerUnderTest, GuardedServer.CheapHashes, "--snapshot-count", "100");
        await cluster.GuardAsync(async () =>
        {
            await using (EtcdChannel channel = await cluster.Members[0].ConnectAsync())
            {
                await GuardedServer.EnableWithUserAsync(channel);
                IReadOnlyList<KeyValuePair<string, string>> user = await GuardedServer.LoginAsync(channel, "u", "pw");
                foreach (MemberProcess member in cluster.Members)
                {
                    await PutAsync(member, user);
                }

                // Write enough to trigger a checkpoint, so that recovery also reads one.
                for (int i = 0; i < Puts; i++)
                {
                    await channel.UntilDoneAsync(EtcdMethods.Put, new PutRequest { Key = Own }, user);
                }
            }

            foreach (MemberProcess member in cluster.Members)
            {
                await member.KillAsync();
            }

            await cluster.StartAllAsync();
            await AssertUsersAsync(cluster);
        });
    }

    [Fact]
    public async Task Member_that_was_away_gets_users_with_the_checkpoint()
    {
        await using ThreeNodeCluster cluster = await ThreeNodeCluster.StartAsync(
            SpecEnvironment.ServerUnderTest, GuardedServer.CheapHashes, "--snapshot-count", "50", "--snapshot-catchup-entries", "10");
        await cluster.GuardAsync(async () =>
        {
            MemberProcess away = await cluster.FollowerAsync();
            await away.KillAsync();
            MemberProcess present = cluster.Members.First(member => member != away);
            await using (EtcdChannel channel = await present.ConnectAsync())
            {
                await GuardedServer.EnableWithUserAsync(channel);
                IReadOnlyList<KeyValuePair<string, string>> user = await GuardedServer.LoginAsync(channel, "u", "pw");
                for (int i = 0; i < Puts; i++)
                {
                    await channel.UntilDoneAsync(EtcdMethods.Put, new PutRequest { Key = Own }, user);
                }
            }

            await away.StartAndWaitAsync();
            await AssertUsersAsync(cluster);
        });
    }

    [Fact]
    public async Task Token_that_expired_while_a_member_was_down_paused_or_wiped_stays_expired_there()
    {
        await using ThreeNodeCluster cluster = await ThreeNodeCluster.StartAsync(
            SpecEnvironment.ServerUnderTest, GuardedServer.CheapHashes, $"--auth-token-ttl={TokenSeconds}");
        await cluster.GuardAsync(async () =>
        {
            MemberProcess away = await cluster.FollowerAsync();
            await using MemberProcess wiped = MemberProcess.Of(
                SpecEnvironment.ServerUnderTest, away.Settings with { ExtraArguments = [.. away.Settings.ExtraArguments, "--initial-cluster-state=existing"] });
            await using EtcdChannel present = await cluster.Members.First(member => member != away).ConnectAsync();
            await GuardedServer.EnableWithUserAsync(present);
            foreach (string absence in new[] { "down", "paused", "wiped" })
            {
                if (absence == "paused")
                {
                    away.Pause();
                }
                else
                {
                    await away.KillAsync();
                }

                IReadOnlyList<KeyValuePair<string, string>> expired = await GuardedServer.LoginAsync(present, "u", "pw");
                long issued = Stopwatch.GetTimestamp();

                // Asking whether the token has expired would renew it.
                await Poll.UntilAsync("the token to expire", WaitTimeout, () => Task.FromResult(Stopwatch.GetElapsedTime(issued).TotalSeconds > TokenSeconds * 1.3));
                if (absence == "wiped")
                {
                    Directory.Delete(away.Settings.DataDir, recursive: true);
                    away = wiped;
                }

                if (absence == "paused")
                {
                    away.Resume();
                }
                else
                {
                    await away.StartAndWaitAsync();
                }

                await using EtcdChannel returned = await away.ConnectAsync();
                await Poll.UntilAsync("a fresh token to work", WaitTimeout, async () => await AcceptsAsync(returned, await GuardedServer.LoginAsync(present, "u", "pw")));
                Assert.False(await AcceptsAsync(returned, expired), $"the member that was {absence} accepts the expired token");
            }
        });
    }

    private static async Task<bool> AcceptsAsync(EtcdChannel channel, IReadOnlyList<KeyValuePair<string, string>> user)
    {
        try
        {
            await channel.UntilDoneAsync(EtcdMethods.Range, new RangeRequest { Key = Own }, user);
            return true;
        }
        catch (GrpcCallException refusal) when (refusal.Detail == "etcdserver: invalid auth token")
        {
            return false;
        }
    }

    private static ByteString Own => ByteString.CopyFromUtf8("own/a");

    private static async Task AssertUsersAsync(ThreeNodeCluster cluster)
    {
        foreach (MemberProcess member in cluster.Members)
        {
            await using EtcdChannel channel = await member.ConnectAsync();
            GrpcCallException anonymous = await Assert.ThrowsAsync<GrpcCallException>(
                async () => await channel.UntilDoneAsync(EtcdMethods.Range, new RangeRequest { Key = Own }));
            Assert.Equal("etcdserver: user name is empty", anonymous.Detail);
            await PutAsync(member, await GuardedServer.LoginAsync(channel, "u", "pw"));
            IReadOnlyList<KeyValuePair<string, string>> root = await GuardedServer.LoginAsync(channel, "root", "root");
            AuthUserListResponse users = await channel.UntilDoneAsync(AuthMethods.UserList, new AuthUserListRequest(), root);
            Assert.Equal(["root", "u"], users.Users);
            AuthRoleGetResponse role = await channel.UntilDoneAsync(AuthMethods.RoleGet, new AuthRoleGetRequest { Role = "r" }, root);
            Assert.Equal(3, role.Perm.Count);
        }
    }

    private static async Task PutAsync(MemberProcess member, IReadOnlyList<KeyValuePair<string, string>> user)
    {
        await using EtcdChannel channel = await member.ConnectAsync();
        await channel.UntilDoneAsync(EtcdMethods.Put, new PutRequest { Key = Own }, user);
        GrpcCallException denied = await Assert.ThrowsAsync<GrpcCallException>(async () => await channel.UntilDoneAsync(
            EtcdMethods.Put, new PutRequest { Key = ByteString.CopyFromUtf8("foreign") }, user));
        Assert.Equal("etcdserver: permission denied", denied.Detail);
        await channel.UntilDoneAsync(EtcdMethods.Range, new RangeRequest { Key = Own }, user);
    }
}
