using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Authpb;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Protos.V3electionpb;
using ActorEtcd.Host.Server.Api.Forwarding;
using ActorEtcd.Host.Server.Api.Services;
using ActorEtcd.Specs.Host.Support;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace ActorEtcd.Specs.Processes.Host.Server.Api.Forwarding;

/// <summary>Calls any RPC from its descriptor.</summary>
internal static class AnyCall
{
    private const ulong UnknownMember = 1234;

    public static readonly IReadOnlyList<MethodDescriptor> Methods =
        [.. ServiceDescriptors.All.SelectMany(static file => file.Services).SelectMany(static service => service.Methods)];

    private static readonly TimeSpan Within = TimeSpan.FromSeconds(60);

    /// <summary>A request whose key or name is <paramref name="name"/>. Locks stay held, so each pass over the methods needs its own.</summary>
    public static IMessage RequestOf(MethodDescriptor method, string name)
    {
        var key = ByteString.CopyFromUtf8(method.Service.Name + name);
        IMessage request = method.InputType.Parser.ParseFrom(ByteString.Empty);
        foreach (FieldDescriptor field in method.InputType.Fields.InFieldNumberOrder().Where(static field => field.Name is "key" or "name"))
        {
            field.Accessor.SetValue(request, field.FieldType == FieldType.Bytes ? key : name);
        }

        return request switch
        {
            WatchRequest => new WatchRequest { CreateRequest = new WatchCreateRequest { Key = key } },
            TxnRequest => new TxnRequest { Success = { new RequestOp { RequestPut = new PutRequest { Key = key } } } },
            ProclaimRequest => new ProclaimRequest { Leader = new LeaderKey { Name = key, Key = key, Rev = 1 } },
            ResignRequest => new ResignRequest { Leader = new LeaderKey { Name = key, Key = key, Rev = 1 } },
            MemberRemoveRequest => new MemberRemoveRequest { ID = UnknownMember },
            MemberUpdateRequest => new MemberUpdateRequest { ID = UnknownMember },
            MemberPromoteRequest => new MemberPromoteRequest { ID = UnknownMember },

            // etcd 3.4 crashes if the permission is missing.
            AuthRoleGrantPermissionRequest => new AuthRoleGrantPermissionRequest { Name = name, Perm = new Permission { Key = key } },
            _ => request,
        };
    }

    /// <summary>The first response as JSON, or the error's text.</summary>
    public static async Task<string> OutcomeAsync(
        EtcdChannel channel, MethodDescriptor method, string name, IReadOnlyList<KeyValuePair<string, string>> metadata)
    {
        await using EtcdStream<ReadOnlyMemory<byte>, byte[]> call = channel.Duplex(RawMethod.Of(method.Service.FullName, method.Name), metadata: metadata);

        // If the call is refused first, the read reports why.
        await call.WriteAsync(RequestOf(method, name).ToByteArray()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await (method.IsClientStreaming ? Task.CompletedTask : call.CompleteRequestsAsync()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        try
        {
            return await call.TryReadAsync().WaitAsync(Within) is (true, var response) ? method.OutputType.Parser.ParseFrom(response).ToString()! : "";
        }
        catch (GrpcCallException failure)
        {
            return failure.Detail;
        }
        catch (TimeoutException silence)
        {
            throw new TimeoutException($"{method.FullName} for '{name}' got no response", silence);
        }
    }
}
