using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Protos.Etcdserverpb;

namespace ActorEtcd.Host.Tools.Output;

/// <summary>Prints responses in one output format. Throws if the format does not support a response type.</summary>
internal abstract class CtlPrinter
{
    private readonly string _format;

    protected CtlPrinter(string format, PrinterOptions options)
    {
        _format = format;
        Out = options.Out;
        Error = options.Error;
        Version = options.Version;
        IsHex = options.IsHex;
    }

    /// <summary>Whether the simple format prints values without keys.</summary>
    public bool IsValueOnly { get; set; }

    public bool IsSimple => _format == "simple";

    public bool IsFields => _format == "fields";

    protected CtlWriter Out { get; }

    protected CtlWriter Error { get; }

    protected CtlVersion Version { get; }

    protected bool IsHex { get; }

    /// <exception cref="CtlException">There is no such format.</exception>
    public static CtlPrinter Of(string format, PrinterOptions options) => format switch
    {
        "simple" => new SimplePrinter(options),
        "fields" => new FieldsPrinter(options),
        "json" => new JsonPrinter(options),
        "protobuf" => new ProtobufPrinter(options),
        "table" => new TablePrinter(options),
        _ => throw CtlException.BadChoice(
            CtlExit.BadFeature, "unsupported output format", "simple", "fields", "json", "protobuf", "table"),
    };

    /// <summary>
    /// Prints a response. <paramref name="details"/> holds request details, such as user and role names, that the simple format prints but
    /// the response lacks.
    /// </summary>
    public abstract void Print(object response, params string[] details);

    public virtual void Health(IReadOnlyList<EndpointHealth> endpoints) => throw Unsupported();

    public virtual void Status(IReadOnlyList<(string Endpoint, StatusResponse Status)> endpoints) => throw Unsupported();

    public virtual void HashKv(IReadOnlyList<(string Endpoint, HashKVResponse Hash)> endpoints) => throw Unsupported();

    /// <summary>Prints a snapshot file's status.</summary>
    public virtual void Snapshot(IReadOnlyList<UtlField> fields) => throw Unsupported();

    protected CtlException Unsupported() => new(CtlExit.BadFeature, _format + " not supported as output format");
}
