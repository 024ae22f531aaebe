using System.Buffers;
using System.Globalization;
using System.Text.Json;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Client.Text;
using ActorEtcd.Host.Protos.Actoretcdpb;
using ActorEtcd.Host.Tools.CommandLine;
using Google.Protobuf;

namespace ActorEtcd.Host.Tools.Ctl.Commands;

/// <summary>quota set, get, list, delete.</summary>
internal static class QuotaCommands
{
    private static readonly CtlFlag[] Limits =
    [
        CtlFlag.Text("bytes", "0", "Limit of current keys and values, such as 4096, 200MB or 1GiB. 0 for none."),
        CtlFlag.Number("keys", "Limit of the number of keys. 0 for none."),
        CtlFlag.Number("rate", "Limit of requests with a put, per second at each member. 0 for none."),
    ];

    public static CtlCommand Group() => new("quota <subcommand>", "Manages quotas by key prefix.", run: null)
    {
        YieldsPrefixes = true,
        Children =
        [
            new("set <prefix>", "Adds a quota, or replaces all limits of its prefix.", SetAsync, Limits)
            {
                Description = "After the first quota, the cluster cannot be rolled back to a release without quotas.\n"
                    + "Requires the root role. etcd does not support this command.",
            },
            new("get <prefix>", "Shows the limits and the use of a quota.", GetAsync),
            new("list", "Shows the limits and the use of all quotas.", ListAsync),
            new("delete <prefix>", "Deletes a quota. Its keys stay.", DeleteAsync),
        ],
    };

    private static async Task SetAsync(CtlContext context)
    {
        var (prefix, flags) = (PrefixOf(context, "set"), context.Flags);
        if (!Limits.Any(limit => flags.IsGiven(limit.Name)))
        {
            throw CtlException.BadArguments("quota set needs at least one of --bytes, --keys and --rate");
        }

        var request = new QuotaSetRequest { Prefix = prefix, MaxBytes = SizeOf(flags.Text("bytes")), MaxKeys = flags.Number("keys"), MaxRate = flags.Number("rate") };
        await CallAsync(context, QuotaMethods.Set, request).ConfigureAwait(false);
        if (prefix.Span is [.., var last] && char.IsAsciiLetterOrDigit((char)last))
        {
            context.Error($"Warning: the quota also covers keys such as {GoText.Quote([.. prefix.Span, last])}. To cover one tenant only, end the prefix with its separator.");
        }

        await GetAsync(context).ConfigureAwait(false);
    }

    private static async Task GetAsync(CtlContext context)
    {
        var prefix = PrefixOf(context, "get");
        var listed = await CallAsync(context, QuotaMethods.List, new QuotaListRequest()).ConfigureAwait(false);
        Print(context, [listed.Quotas.FirstOrDefault(quota => quota.Prefix == prefix) ?? throw new CtlException(CtlExit.Error, "this prefix has no quota")]);
    }

    private static async Task ListAsync(CtlContext context)
    {
        if (context.Arguments.Count > 0)
        {
            throw CtlException.BadArguments("quota list takes no arguments");
        }

        Print(context, (await CallAsync(context, QuotaMethods.List, new QuotaListRequest()).ConfigureAwait(false)).Quotas);
    }

    private static async Task DeleteAsync(CtlContext context)
    {
        var prefix = PrefixOf(context, "delete");
        await CallAsync(context, QuotaMethods.Delete, new QuotaDeleteRequest { Prefix = prefix }).ConfigureAwait(false);
        context.Out.Write(context.Flags.Text("write-out") == "json" ? "{}\n" : $"Quota of {GoText.Quote(prefix.Span)} deleted\n");
    }

    private static ByteString PrefixOf(CtlContext context, string command)
        => context.Arguments is [var prefix] ? LosslessUtf8.ToByteString(prefix) : throw CtlException.BadArguments($"quota {command} needs exactly one prefix");

    private static long SizeOf(string text)
    {
        int digits = text.TakeWhile(char.IsAsciiDigit).Count();
        long unit = text[digits..] switch
        {
            "" or "B" => 1,
            "kB" or "KB" => 1000,
            "MB" => 1_000_000,
            "GB" => 1_000_000_000,
            "KiB" => 1 << 10,
            "MiB" => 1 << 20,
            "GiB" => 1 << 30,
            _ => 0,
        };
        return unit > 0 && long.TryParse(text.AsSpan(0, digits), CultureInfo.InvariantCulture, out long number) && number <= long.MaxValue / unit
            ? number * unit
            : throw CtlException.BadArguments($"invalid --bytes {GoText.Quote(text)}; use a whole number, with kB, MB, GB, KiB, MiB or GiB if you like");
    }

    private static async Task<TResponse> CallAsync<TRequest, TResponse>(CtlContext context, GrpcMethod<TRequest, TResponse> method, TRequest request)
        where TRequest : IMessage<TRequest>
    {
        if (context.Flags.Text("write-out") is not ("simple" or "json" or "table") and var format)
        {
            throw new CtlException(CtlExit.BadFeature, $"{format} not supported as output format; use simple, json or table");
        }

        try
        {
            await using var client = await ClusterClient.OpenAsync(ClientFlags.OptionsOf(context)).ConfigureAwait(false);
            return await client.CallAsync(method, request, context.CommandTimeout, isRead: request is QuotaListRequest).ConfigureAwait(false);
        }
        catch (ClientRpcException failure) when (Explain(failure) is { } explanation)
        {
            throw new CtlException(CtlExit.Error, explanation);
        }
    }

    private static string? Explain(ClientRpcException failure) => failure.Code switch
    {
        StatusCode.Unimplemented => "this server has no quotas by prefix; give the endpoints of members of ActorEtcd",
        StatusCode.InvalidArgument or StatusCode.NotFound => failure.Detail,
        _ => null,
    };

    private static void Print(CtlContext context, IEnumerable<QuotaStatus> quotas)
    {
        if (context.Flags.Text("write-out") is not "json" and var format)
        {
            var table = TopText.Quotas(quotas);
            context.Out.Write(format == "table" ? table.Draw(context.Version.DrawsBoxes) : TopText.Columns(table));
            return;
        }

        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer))
        {
            json.WriteStartObject();
            QuotaRows.WriteJson(json, quotas);
            json.WriteEndObject();
        }

        context.Out.Write(buffer.WrittenSpan);
        context.Out.Write("\n");
    }
}
