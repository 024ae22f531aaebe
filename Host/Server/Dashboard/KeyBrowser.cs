using System.Diagnostics;
using System.Text.Json;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Server.Net.Http;
using Google.Protobuf;

namespace ActorEtcd.Host.Server.Dashboard;

/// <summary>
/// Lists the direct children of a prefix: keys and slash-separated folders, whose contents are skipped. The list view returns every key
/// instead. etcd counts all keys in a requested range regardless of the limit (about half a second per million), so narrow ranges are
/// used to find the first names while the count runs, and to continue after each folder.
/// </summary>
internal sealed class KeyBrowser(MemberConnections links, ClusterCalls calls)
{
    private const int EntriesMax = 500;
    private const int EntriesDefault = 100;
    private const int Batch = 64;

    private static readonly TimeSpan RangeTimeout = TimeSpan.FromSeconds(10);

    /// <summary>How long to wait for the full count before probing narrow ranges. Only large stores take longer.</summary>
    private static readonly TimeSpan CountWait = TimeSpan.FromMilliseconds(50);

    private static readonly TimeSpan PartEvery = TimeSpan.FromMilliseconds(100);

    /// <summary>The store's first key as of the last listing.</summary>
    private volatile ByteString _first = ByteString.Empty;

    /// <summary>Serves one page, streaming partial results if the cluster is slow.</summary>
    public async ValueTask ServeAsync(HttpCall http)
    {
        var request = await JsonReply.ReadAsync(http);
        var entriesMax = Math.Clamp(JsonReply.NumberOf(request, "limit", EntriesDefault), 1, EntriesMax);
        var isList = JsonReply.TextOf(request, "view") == "list";
        var page = new KeyPage(JsonReply.BytesOf(request, "prefix").Span, JsonReply.BytesOf(request, "from").Span, isList);
        var parts = new JsonParts(http);
        var caller = DashboardCaller.Of(http) with { NeedsLeader = true };
        try
        {
            await FillAsync(page, isList, entriesMax, parts, caller, http.Aborted);
            await parts.WriteAsync(json => page.Write(json, isLast: true));
        }
        catch (GrpcStatusException failure) when (parts.HasBegun)
        {
            await parts.FailAsync(failure.Status);
        }
    }

    private async Task FillAsync(KeyPage page, bool isList, int entriesMax, JsonParts parts, DashboardCaller caller, CancellationToken aborted)
    {
        using var filled = CancellationTokenSource.CreateLinkedTokenSource(aborted);
        Task<RangeResponse> CallAsync(RangeRequest range)
            => calls.CallAsync<RangeResponse>(links.Any, "kv/range", range, caller, RangeTimeout, filled.Token);

        var written = Stopwatch.GetTimestamp();
        Task<RangeResponse>? counting = null;
        Task<RangeResponse>? probe = null;
        try
        {
            // The tree view needs only the first key of each folder; the list view needs every key.
            var batch = isList ? entriesMax : Math.Min(Batch, entriesMax);
            var rest = page.Rest(batch);
            if (isList || !page.HasName)
            {
                counting = CallAsync(rest);
                await Task.WhenAny(counting, Task.Delay(CountWait, filled.Token));
                while (!page.HasName && !counting.IsCompleted && page.Guess(_first, batch) is { } range)
                {
                    probe = CallAsync(range);
                    if (await Task.WhenAny(probe, counting) == probe)
                    {
                        page.Take(range, await probe);
                    }
                }

                if (!page.HasName || counting.IsCompleted)
                {
                    page.Take(rest, await counting);
                    counting = null;
                }

                _first = page.First ?? _first;
            }

            while (!page.IsComplete && page.Entries.Count < entriesMax)
            {
                if (Stopwatch.GetElapsedTime(written) > PartEvery)
                {
                    await parts.WriteAsync(json => page.Write(json, isLast: false));
                    written = Stopwatch.GetTimestamp();
                }

                var range = page.Next(Math.Min(batch, entriesMax - page.Entries.Count));
                probe = CallAsync(range);
                page.Take(range, await probe);
            }

            if (counting is not null && page.IsFirst)
            {
                if (!counting.IsCompleted)
                {
                    await parts.WriteAsync(json => page.Write(json, isLast: false));
                }

                page.Take(rest, await counting);
            }
        }
        finally
        {
            // The count and a probe run concurrently; cancel whichever is still pending.
            await filled.CancelAsync();
            await Task.WhenAll(((Task?[])[counting, probe]).OfType<Task>()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
