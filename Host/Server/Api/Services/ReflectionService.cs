using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Host.Protos.ReflectionV1;
using ActorEtcd.Host.Server.Api.Grpc;
using Google.Protobuf.Reflection;

namespace ActorEtcd.Host.Server.Api.Services;

/// <summary>
/// gRPC's server reflection, under both of its names: tools such as grpcurl ask the server itself how to call it.
/// </summary>
internal sealed class ReflectionService
{
    private readonly GrpcMethodTable _methods;
    private readonly Lazy<DescriptorIndex> _index = new(static () => new DescriptorIndex(ServiceDescriptors.All));

    private ReflectionService(GrpcMethodTable methods) => _methods = methods;

    /// <summary>Registers the service in the method table that it describes. Other methods may be added later.</summary>
    public static void Register(GrpcMethodTable table)
    {
        var service = new ReflectionService(table);
        foreach (var route in (RpcRoute[])[Rpcs.Reflection, Rpcs.ReflectionAlpha])
        {
            table.BidiStream(route, ServerReflectionRequest.Parser, service.RespondAsync);
        }
    }

    private async ValueTask RespondAsync(GrpcRequestStream<ServerReflectionRequest> requests, GrpcCall call)
    {
        // Each file is sent once per stream, however many others import it.
        var sent = new HashSet<string>();
        while (await requests.MoveNextAsync())
        {
            if (!await call.RespondAndFlushAsync(ResponseTo(requests.Current, sent)))
            {
                return;
            }
        }
    }

    private ServerReflectionResponse ResponseTo(ServerReflectionRequest request, HashSet<string> sent)
    {
        var response = new ServerReflectionResponse { ValidHost = request.Host, OriginalRequest = request };
        switch (request.MessageRequestCase)
        {
            case ServerReflectionRequest.MessageRequestOneofCase.FileByFilename:
                AddFile(response, _index.Value.FindFile(request.FileByFilename), request.FileByFilename, sent);
                break;
            case ServerReflectionRequest.MessageRequestOneofCase.FileContainingSymbol:
                AddFile(response, _index.Value.FindSymbol(request.FileContainingSymbol), request.FileContainingSymbol, sent);
                break;
            case ServerReflectionRequest.MessageRequestOneofCase.FileContainingExtension:
                // proto3 has no extensions.
                response.ErrorResponse = NotFound(request.FileContainingExtension.ContainingType);
                break;
            case ServerReflectionRequest.MessageRequestOneofCase.AllExtensionNumbersOfType:
                AddExtensions(response, request.AllExtensionNumbersOfType);
                break;
            case ServerReflectionRequest.MessageRequestOneofCase.ListServices:
                response.ListServicesResponse = new ListServiceResponse
                {
                    Service = { _methods.ServiceNames.Select(static name => new ServiceResponse { Name = name }) },
                };
                break;
            default:
                throw new GrpcStatusException(StatusCode.InvalidArgument, "invalid MessageRequest: <nil>");
        }

        return response;
    }

    private static void AddFile(ServerReflectionResponse response, FileDescriptor? file, string name, HashSet<string> sent)
    {
        if (file is null)
        {
            response.ErrorResponse = NotFound(name);
            return;
        }

        var files = response.FileDescriptorResponse = new FileDescriptorResponse();
        files.FileDescriptorProto.Add(file.SerializedData);
        sent.Add(file.Name);
        AddImports(files, file, sent);
    }

    private static void AddImports(FileDescriptorResponse files, FileDescriptor file, HashSet<string> sent)
    {
        foreach (var imported in file.Dependencies)
        {
            if (sent.Add(imported.Name))
            {
                files.FileDescriptorProto.Add(imported.SerializedData);
                AddImports(files, imported, sent);
            }
        }
    }

    private void AddExtensions(ServerReflectionResponse response, string type)
    {
        if (_index.Value.HasMessage(type))
        {
            response.AllExtensionNumbersResponse = new ExtensionNumberResponse { BaseTypeName = type };
        }
        else
        {
            response.ErrorResponse = NotFound(type);
        }
    }

    private static ErrorResponse NotFound(string name)
        => new() { ErrorCode = (int)StatusCode.NotFound, ErrorMessage = $"{name}: not found" };
}
