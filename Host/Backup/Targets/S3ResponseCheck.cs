using System.Net;

namespace ActorEtcd.Host.Backup.Targets;

/// <summary>
/// Fails a request whose response lacks the form that S3 documents for it. The SDK goes by the status alone, so it
/// takes a proxy's page for a stored object. Listings are checked once they are parsed.
/// </summary>
internal sealed class S3ResponseCheck(HttpMessageHandler inner) : DelegatingHandler(inner)
{
    /// <summary>Bounds what is read of a body that should be empty.</summary>
    private const int BodyBytesMax = 64 << 10;

    protected override async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var response = await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
        try
        {
            var isWrite = request.Method == HttpMethod.Put || request.Method == HttpMethod.Delete;
            if (isWrite && response.IsSuccessStatusCode && response.Content.Headers.ContentLength is null)
            {
                await response.Content.LoadIntoBufferAsync(BodyBytesMax, cancellationToken).ConfigureAwait(false);
            }

            return (response.IsSuccessStatusCode ? FlawOfSuccess(request, response) : FlawOfError(request, response))
                is { } flaw
                ? throw new ForeignResponseException($"{request.Method} got status {(int)response.StatusCode} {flaw}")
                : response;
        }
        catch
        {
            response.Dispose();
            throw;
        }
    }

    // A web server gives its pages an ETag too. With SSE-KMS, and on some services, an object's is no MD5 sum.
    private static string? FlawOfSuccess(HttpRequestMessage request, HttpResponseMessage response)
    {
        var (tag, content) = (TagOf(response), response.Content.Headers);
        var isPart = response.StatusCode == HttpStatusCode.PartialContent;
        return request.Method.Method switch
        {
            "PUT" when tag is null => "without an ETag",
            "PUT" when IsSumOf(request, tag) => null,
            "PUT" when content.ContentLength != 0 => "with a page",
            "PUT" => HasRequestId(response) ? null : "without the object's MD5 sum or a request id",
            "DELETE" when response.StatusCode == HttpStatusCode.NoContent => null,
            "DELETE" => content.ContentLength == 0 && HasRequestId(response) ? null : "instead of 204",

            // Only the reads of objects have a range.
            "GET" when !request.Headers.Contains("Range") => null,
            _ when HasTypeOfPage(response) => "with a page",
            _ when isPart && content.ContentRange is { } range
                => range.From == 0 && (range.Length is null || range.To + 1 == range.Length) ? null : "for a part",
            _ => tag is null ? "without an ETag" : null,
        };
    }

    // Callers take these statuses for facts about an object. For the others they need an error's code, or just fail.
    private static string? FlawOfError(HttpRequestMessage request, HttpResponseMessage response)
        => (request.Method.Method, (int)response.StatusCode) switch
        {
            ("HEAD", 404) => HasRequestId(response) ? null : "without a request id",
            (_, 412 or 416) or ("DELETE", 403 or 405 or 409) => IsPage(response) ? "with a page" : null,
            _ => null,
        };

    private static string? TagOf(HttpResponseMessage response)
        => response.Headers.NonValidated.TryGetValues("ETag", out var values)
            && values.ToString().Trim('"') is [_, ..] tag
            ? tag
            : null;

    private static bool IsSumOf(HttpRequestMessage request, string tag)
        => request.Content?.Headers.ContentMD5 is { } sum
            && tag.Equals(Convert.ToHexString(sum), StringComparison.OrdinalIgnoreCase);

    private static bool HasRequestId(HttpResponseMessage response)
        => response.Headers.Contains("x-amz-request-id") || response.Headers.Contains("x-guploader-uploadid");

    // Some services label the empty body of a write or an error as HTML.
    private static bool IsPage(HttpResponseMessage response)
        => response.Content.Headers.ContentLength != 0 && HasTypeOfPage(response);

    // No object is stored with these types, and errors are XML.
    private static bool HasTypeOfPage(HttpResponseMessage response)
        => response.Content.Headers.ContentType?.MediaType?.ToUpperInvariant() is "TEXT/HTML" or "APPLICATION/JSON";
}

/// <summary>Something other than the bucket may have responded, so the request's outcome is unknown.</summary>
internal sealed class ForeignResponseException(string flaw)
    : Exception($"the response is not a bucket's, so check the endpoint and any proxy before it: {flaw}");
