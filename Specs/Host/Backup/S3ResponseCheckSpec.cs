using ActorEtcd.Host.Backup.Arbiter;
using ActorEtcd.Host.Backup.Targets;
using ActorEtcd.Host.Member.Backup;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Host.Backup;

/// <summary>Only the bucket's own responses count, in any of the forms that real services give them.</summary>
public sealed class S3ResponseCheckSpec : IDisposable
{
    private const string Page = "<html><body>Down for maintenance</body></html>";
    private const string Html = "Content-Type: text/html; charset=UTF-8\r\n";
    private const string Tag = "ETag: \"65a1-2e\"\r\n";
    private const string RequestId = "x-amz-request-id: 1\r\n";

    private readonly FakeBucket _bucket = new();

    public void Dispose() => _bucket.Dispose();

    [Theory]
    [InlineData(200, Html, Page)]
    [InlineData(200, Html + Tag, Page)]
    [InlineData(200, Html + Tag, "")]
    [InlineData(206, Html + Tag + "Content-Range: bytes 0-45/46\r\n", Page)]
    [InlineData(200, "Content-Type: application/json\r\n" + Tag, "{}")]
    [InlineData(200, RequestId, "<Error><Code>InternalError</Code></Error>")]
    [InlineData(200, "", "")]
    [InlineData(200, "ETag: \"\"\r\n", "")]
    [InlineData(202, "", "queued")]
    [InlineData(302, Html + "Location: /maintenance\r\n", Page)]
    [InlineData(404, Html, Page)]
    [InlineData(404, "", "default backend - 404")]
    [InlineData(405, Html, Page)]
    [InlineData(412, Html, Page)]
    [InlineData(416, Html, Page)]
    public async Task Response_of_a_proxy_fails_every_kind_of_request(int status, string headers, string body)
    {
        _bucket.Intercept = (_, _) => new(status, body) { Headers = headers };
        using var target = _bucket.Target();
        using var arbiter = Arbiter();
        Dictionary<string, Func<Task>> requests = new()
        {
            ["put"] = () => target.PutAsync("a", [1], default),
            ["get"] = () => target.GetAsync("a", default),
            ["head"] = () => target.ExistsAsync("a", default),
            ["list"] = () => target.ListAsync("", default),
            ["delete"] = () => target.DeleteAsync("a", default),
            ["create record"] = () => Task.Run(() => arbiter.Put("r", "open", tag: null, unquotes: false)),
            ["claim record"] = () => Task.Run(() => arbiter.Put("r", "held", "\"1\"", unquotes: false)),
            ["read record"] = () => Task.Run(() => arbiter.Get("r")),
            ["delete record"] = () => Task.Run(() => arbiter.Delete("r")),
        };

        foreach (var (kind, request) in requests)
        {
            var failure = await Record.ExceptionAsync(request);
            Assert.True(failure is BackupException and not DeleteRefusedException, $"{kind}: {failure}");
        }
    }

    [Fact]
    public async Task Upload_that_gets_a_page_is_repeated_until_it_is_stored()
    {
        var puts = 0;
        _bucket.Intercept = (request, serve) => request.Verb == "PUT" && Interlocked.Increment(ref puts) < 3
            ? new(200, Page) { Headers = Html }
            : serve();
        using var target = new RetryingTarget(_bucket.Target(), new InstantClock(), static () => 0);

        await target.PutAsync("a", [1], default);

        Assert.Equal([1], _bucket.Objects["a"]);
    }

    [Theory]
    [InlineData("SSE-KMS", 1)]
    [InlineData("labels empty bodies as HTML", 1)]
    [InlineData("confirms with a body", 1)]
    [InlineData("deletes with 200", 1)]
    [InlineData("loses its ETags", 2)]
    public async Task Service_with_a_form_of_its_own_is_a_target(string form, int requestsOfPut)
    {
        _bucket.Intercept = (request, serve) => (form, request.Verb, serve()) switch
        {
            ("SSE-KMS", _, var usual) => usual with
            {
                Headers = $"ETag: \"{new string('0', 32)}\"\r\nx-amz-server-side-encryption: aws:kms\r\n{RequestId}",
            },
            ("labels empty bodies as HTML", "PUT" or "DELETE", var usual)
                => usual with { Headers = Tag + Html + "X-GUploader-UploadID: 1\r\n" },
            ("confirms with a body", "PUT", var usual) => usual with { Body = [.. "OK"u8] },
            ("deletes with 200", "DELETE", _) => new(200, "") { Headers = RequestId },
            ("loses its ETags", "GET", { Status: 200, Body: var body }) when request.Key.Length > 0
                => new(206, body) { Headers = $"Content-Range: bytes 0-{body.Length - 1}/{body.Length}\r\n" },
            ("loses its ETags", _, var usual) => usual with { Headers = "" },
            (_, _, var usual) => usual,
        };
        using var target = _bucket.Target();
        await FileTargetSpec.AssertContractAsync(target);
        _bucket.Requests.Clear();

        await target.PutAsync("b", [1], default);

        Assert.Equal(requestsOfPut, _bucket.Requests.Count);
    }

    [Fact]
    public async Task Part_of_a_record_is_not_taken_for_the_record()
    {
        _bucket.Intercept = static (_, _) => new(206, "op") { Headers = Tag + "Content-Range: bytes 0-1/4\r\n" };
        using var arbiter = Arbiter();

        await Assert.ThrowsAsync<TransientBackupException>(() => Task.Run(() => arbiter.Get("r")));
    }

    [Theory]
    [InlineData("<IsTruncated>false</IsTruncated><Contents><Key>other/b</Key></Contents>", "another prefix")]
    [InlineData("<IsTruncated>true</IsTruncated><NextContinuationToken>1</NextContinuationToken>", "ListObjectsV2")]
    public async Task Listing_that_ignores_the_query_is_refused(string listing, string reason)
    {
        _bucket.Intercept = (_, _) => new(200, $"<ListBucketResult>{listing}</ListBucketResult>");
        using var target = _bucket.Target();

        var failure = await Assert.ThrowsAnyAsync<BackupException>(() => target.ListAsync("a/", default));

        Assert.Contains(reason, failure.Message, StringComparison.Ordinal);
    }

    private ConditionalObjects Arbiter()
        => new(BackupUrl.Parse(_bucket.Url, out _)!, TimeSpan.FromMinutes(1), FakeBucket.Variables.GetValueOrDefault);
}
