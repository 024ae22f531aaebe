using System.IO.Pipelines;

namespace ActorEtcd.Host.Server.Net.Http;

/// <summary>
/// Discards the rest of a refused request before the response. A response that overtakes its request resets the HTTP/2 stream, and
/// some clients, such as Java's HttpClient, then wait forever.
/// </summary>
internal static class UnreadBody
{
    public const long BytesMax = 64 * 1024 * 1024;

    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <summary>Returns at the end of the body, after <see cref="BytesMax"/> or after <see cref="Timeout"/>.</summary>
    public static async ValueTask DiscardAsync(PipeReader body, TimeProvider time)
    {
        using var deadline = new CancellationTokenSource(Timeout, time);
        try
        {
            for (long discarded = 0; discarded < BytesMax;)
            {
                ReadResult result = await body.ReadAsync(deadline.Token);
                discarded += result.Buffer.Length;
                body.AdvanceTo(result.Buffer.End);
                if (result.IsCompleted)
                {
                    return;
                }
            }
        }
        catch (OperationCanceledException) when (deadline.IsCancellationRequested)
        {
            // The client is too slow. Respond anyway.
        }
    }
}
