using ActorEtcd.Auth;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Member.Standby;
using ActorEtcd.Specs.Host.Member.Standby.Histories;
using Google.Protobuf;
using Xunit;
using Rpc = ActorEtcd.Host.Protos.Etcdserverpb;

namespace ActorEtcd.Specs.Host.Member.Standby;

/// <summary>Reading the source's users, and waiting for them.</summary>
public sealed class SourceUsersSpec
{
    [Fact]
    public async Task User_that_is_deleted_while_the_users_are_read_counts_as_a_difference()
    {
        var users = await ReadAsync(new GrpcCallException(StatusCode.FailedPrecondition, EtcdErrors.UserNotFound.Message));

        Assert.False(users.Matches(AuthState.Initial));
    }

    [Fact]
    public async Task Name_that_is_not_utf8_leaves_the_auth_revision_to_compare()
    {
        var cause = Assert.Throws<InvalidProtocolBufferException>(static () => Rpc.AuthUserGetResponse.Parser.ParseFrom(new byte[] { 0x12, 1, 0xfc }));

        var users = await ReadAsync(new GrpcCallException(StatusCode.Internal, "cannot read response", cause));

        Assert.True(users.IsUnreadable);
        Assert.True(users.Matches(AuthState.Initial));
    }

    [Fact]
    public void Wait_for_queued_events_counts_from_the_first_until_the_watch_has_caught_up()
    {
        var clock = new EventClock();
        var cover = new UsersCover(clock);
        Assert.False(cover.Admits(2, clock.GetTimestamp()));
        clock.Run(TimeSpan.FromSeconds(20));
        cover.Extend(comparedAt: null, 2);
        Assert.True(cover.Admits(2, clock.GetTimestamp()));
        Assert.Null(cover.Wait);

        Assert.False(cover.Admits(3, clock.GetTimestamp()));
        Assert.Equal(TimeSpan.FromSeconds(20), cover.Wait);

        cover.CaughtUp();
        Assert.False(cover.Admits(4, clock.GetTimestamp()));
        Assert.Equal(TimeSpan.Zero, cover.Wait);
    }

    private static Task<SourceUsers> ReadAsync(GrpcCallException lookUpFailure)
        => SourceUsers.ReadAsync(new SourceMember(new Connection(lookUpFailure)), lists: true, hasCertificate: false);

    private sealed class Connection(GrpcCallException lookUpFailure) : ISourceConnection
    {
        public ISourceConnection Anonymous() => this;

        public Task<TResponse> CallAsync<TRequest, TResponse>(GrpcMethod<TRequest, TResponse> method, TRequest request, TimeSpan timeout)
        {
            object response = request switch
            {
                Rpc.StatusRequest => new Rpc.StatusResponse { Version = "3.6.0" },
                Rpc.AuthStatusRequest => new Rpc.AuthStatusResponse { AuthRevision = AuthState.Initial.Revision },
                Rpc.AuthUserListRequest => new Rpc.AuthUserListResponse { Users = { "user" } },
                _ => throw lookUpFailure,
            };
            return Task.FromResult((TResponse)response);
        }

        public Task<ISourceStream<TResponse>> OpenAsync<TRequest, TResponse>(GrpcMethod<TRequest, TResponse> method, TRequest request, bool isDuplex, TimeSpan? timeout)
            => throw new NotSupportedException();
    }
}
