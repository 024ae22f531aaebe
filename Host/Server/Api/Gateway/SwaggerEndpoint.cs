using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Host.Server.Api.Services;
using ActorEtcd.Host.Server.Net.Http;
using Google.Protobuf.Reflection;
using Microsoft.AspNetCore.Http;

namespace ActorEtcd.Host.Server.Api.Gateway;

/// <summary>
/// Serves the gateway's Swagger documents under <c>/swagger/</c>, with the file names used in etcd's repository. etcd itself does not
/// serve them.
/// </summary>
internal static class SwaggerEndpoint
{
    public static void Map(HttpRouter router, SwaggerErrors errors)
    {
        MapDocument("rpc.swagger.json", "api/etcdserverpb/rpc.proto", static () => ServiceDescriptors.Rpc);
        MapDocument("v3lock.swagger.json", "server/etcdserver/api/v3lock/v3lockpb/v3lock.proto", static () => [ServiceDescriptors.Lock]);
        MapDocument(
            "v3election.swagger.json",
            "server/etcdserver/api/v3election/v3electionpb/v3election.proto",
            static () => [ServiceDescriptors.Election]);

        // Build the descriptors lazily: they would account for a tenth of the start-up time.
        void MapDocument(string name, string title, Func<IReadOnlyList<FileDescriptor>> files)
        {
            var document = new Lazy<ReadOnlyMemory<byte>>(
                () => SwaggerDocument.Write(title, [.. files().SelectMany(static file => file.Services)], errors));
            router.MapGet(HttpRoutes.Swagger.Below(name), call => call.RespondAsync(StatusCodes.Status200OK, JsonGateway.JsonType, document.Value));
        }
    }
}
