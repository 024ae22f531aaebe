using System.Globalization;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Client.Text;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Protos.Mvccpb;
using ActorEtcd.Host.Tools.CommandLine;
using ActorEtcd.Host.Tools.Output;
using Google.Protobuf;

namespace ActorEtcd.Host.Tools.Ctl.Commands;

/// <summary>The <c>make-mirror</c> command: copies a prefix to another cluster, then replicates its changes.</summary>
internal sealed class MirrorCommand
{
    private const int BatchKeys = 1000;

    public static readonly CtlFlag[] Flags =
    [
        CtlFlag.Text("prefix", "", "Key prefix to mirror; defaults to all keys."),
        CtlFlag.Number("rev", "Mirror changes from this revision, skipping the initial copy."),
        CtlFlag.Number("max-txn-ops", "Maximum number of operations per transaction.", "128"),
        CtlFlag.Text("dest-prefix", "", "Replacement prefix in the destination cluster."),
        CtlFlag.Switch("no-dest-prefix", "Strip the prefix in the destination cluster."),
        CtlFlag.Text("dest-cert", "", "TLS client certificate file for the destination."),
        CtlFlag.Text("dest-key", "", "TLS client private key file."),
        CtlFlag.Text("dest-cacert", "", "CA bundle to verify the destination's certificate."),
        new("dest-insecure-transport", CtlFlagKind.Switch, "true", "Use plaintext for a destination without a scheme."),
        CtlFlag.Text("dest-user", "", "The destination user, as name or name:password."),
        CtlFlag.Text("dest-password", "", "The destination password, if it is not included in --dest-user."),
    ];

    private readonly CtlContext _context;
    private readonly ClusterClient _source;
    private readonly ClusterClient _target;
    private readonly string _prefix;
    private readonly string _targetPrefix;
    private readonly CtlProgress _progress;
    private long _total;

    private MirrorCommand(CtlContext context, ClusterClient source, ClusterClient target, CtlProgress progress)
    {
        _context = context;
        _source = source;
        _target = target;
        _progress = progress;
        _prefix = context.Flags.Text("prefix");
        string other = context.Flags.Text("dest-prefix");
        _targetPrefix = context.Flags.Switch("no-dest-prefix") || other.Length > 0 ? other : _prefix;
    }

    public static async Task RunAsync(CtlContext context)
    {
        if (context.Arguments is not [var destination])
        {
            throw CtlException.BadArguments("make-mirror takes one destination argument");
        }

        var flags = context.Flags;
        if (flags.Switch("no-dest-prefix") && flags.Text("dest-prefix").Length > 0)
        {
            throw CtlException.BadArguments("`--dest-prefix` and `--no-dest-prefix` cannot be set at the same time, choose one");
        }

        await using var target = await TargetAsync(context, destination).ConfigureAwait(false);
        await using var source = await context.ConnectAsync(isBlocking: false).ConfigureAwait(false);
        using var progress = CtlProgress.Begin(context.Console, "copied");
        var mirror = new MirrorCommand(context, source, target, progress);
        using var reports = new Timer(mirror.Report, null, TimeSpan.FromSeconds(30), TimeSpan.FromSeconds(30));
        long start = flags.Number("rev") > 0 ? flags.Number("rev") : await mirror.CopyAsync().ConfigureAwait(false) + 1;
        await mirror.FollowAsync(start).ConfigureAwait(false);
        throw new CtlException(CtlExit.Error, "<nil>");
    }

    private static Task<ClusterClient> TargetAsync(CtlContext context, string destination)
    {
        var flags = context.Flags;
        var (user, password) = ClientFlags.CredentialsOf(
            flags.Text("dest-user"), flags.Text("dest-password"), "Destination Password: ", context);
        return ClusterClient.OpenAsync(
            new ClusterClientOptions
            {
                Endpoints = [ClientEndpoint.Parse(destination)],
                DialTimeout = flags.Duration("dial-timeout"),
                User = user,
                Password = password,
                Tls = ClientFlags.TlsOf(
                    flags.Text("dest-cert"),
                    flags.Text("dest-key"),
                    flags.Text("dest-cacert"),
                    serverName: "",
                    flags.Switch("dest-insecure-transport"),
                    flags.Switch("insecure-skip-tls-verify"),
                    context.Version),
                EndsWithProcess = context.Console.IsProcess,
                Warn = context.Warn,
            });
    }

    /// <summary>Copies the existing keys and returns the revision at which they were read.</summary>
    private async Task<long> CopyAsync()
    {
        var (key, end) = KeyRange.Of(_prefix, isPrefix: true, isFrom: false);
        var request = new RangeRequest { Key = key, RangeEnd = end, Limit = BatchKeys };
        while (true)
        {
            var batch = await _source.RetryAsync(EtcdMethods.Range, request, isIdempotent: true, timeout: null, _context.Console.Terminated)
                .ConfigureAwait(false);
            request.Revision = request.Revision == 0 ? batch.Header.Revision : request.Revision;
            foreach (var kv in batch.Kvs)
            {
                var put = new PutRequest { Key = Renamed(kv.Key), Value = kv.Value };
                await WriteAsync(EtcdMethods.Put, put).ConfigureAwait(false);
                Count();
            }

            if (!batch.More)
            {
                return request.Revision;
            }

            request.Key = ByteString.CopyFrom([.. batch.Kvs[^1].Key, 0]);
        }
    }

    private async Task FollowAsync(long start)
    {
        var (key, end) = KeyRange.Of(_prefix, isPrefix: true, isFrom: false);
        using var session = new WatchSession();
        var request = new WatchCreateRequest { Key = key, RangeEnd = end, StartRevision = start, Fragment = true };
        await session.AddAsync(request, ApplyAsync).ConfigureAwait(false);
        await session.RunAsync(_source, _context.Console.Terminated).ConfigureAwait(false);
    }

    /// <summary>Applies each revision's changes in one transaction, split if they exceed <c>--max-txn-ops</c>.</summary>
    private async Task ApplyAsync(WatchResponse response)
    {
        if (response.Canceled)
        {
            throw new CtlException(CtlExit.Error, WatchSession.ReasonOf(response));
        }

        var txn = new TxnRequest();
        long revision = 0;
        long opsMax = Math.Max(1, _context.Flags.Number("max-txn-ops"));
        foreach (var happened in response.Events)
        {
            bool isNext = revision != 0 && happened.Kv.ModRevision > revision;
            if (isNext || txn.Success.Count >= opsMax)
            {
                await WriteAsync(EtcdMethods.Txn, txn).ConfigureAwait(false);
                txn = new TxnRequest();
            }

            revision = happened.Kv.ModRevision;
            txn.Success.Add(OperationOf(happened));
            Count();
        }

        if (txn.Success.Count > 0)
        {
            await WriteAsync(EtcdMethods.Txn, txn).ConfigureAwait(false);
        }
    }

    // Waits for the destination, but a write of unknown outcome ends the mirror: a delayed duplicate could overwrite a newer value.
    private Task<TResponse> WriteAsync<TRequest, TResponse>(GrpcMethod<TRequest, TResponse> method, TRequest request)
        where TRequest : IMessage<TRequest>
        => _target.RetryAsync(method, request, isIdempotent: false, timeout: null, _context.Console.Terminated);

    private RequestOp OperationOf(Event happened)
    {
        var key = Renamed(happened.Kv.Key);
        return happened.Type == Event.Types.EventType.Put
            ? new RequestOp { RequestPut = new PutRequest { Key = key, Value = happened.Kv.Value } }
            : new RequestOp { RequestDeleteRange = new DeleteRangeRequest { Key = key } };
    }

    private ByteString Renamed(ByteString key)
    {
        byte[] prefix = LosslessUtf8.Encode(_prefix);
        return key.Span.StartsWith(prefix)
            ? ByteString.CopyFrom([.. LosslessUtf8.Encode(_targetPrefix), .. key.Span[prefix.Length..]])
            : key;
    }

    private void Count() => _progress.Report(Interlocked.Increment(ref _total), total: 0);

    private void Report(object? state)
    {
        _context.Out.WriteLine(Interlocked.Read(ref _total).ToString(CultureInfo.InvariantCulture));
        _context.Out.Flush();
    }
}
