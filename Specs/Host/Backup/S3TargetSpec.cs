using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Web;
using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Host.Backup.Targets;
using ActorEtcd.Specs.Support;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace ActorEtcd.Specs.Host.Backup;

/// <summary>The AWS SDK against buckets that lock, archive, break and stall.</summary>
public sealed class S3TargetSpec : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(90);

    private readonly FakeBucket _bucket = new();
    private readonly TempDir _dir = new();

    [Fact]
    public async Task Bucket_that_needs_a_checksum_and_rejects_the_newer_headers_is_a_target()
    {
        _bucket.Intercept = static (request, serve) =>
            request.Headers.Keys.Any(static name => name.Contains("checksum", StringComparison.OrdinalIgnoreCase) || name is "x-amz-trailer" or "x-amz-optional-object-attributes")
                ? FakeBucket.Error(501, "NotImplemented")
            : request.Verb == "PUT" && request.Headers.GetValueOrDefault("Content-MD5") != Convert.ToBase64String(MD5.HashData(request.Body))
                ? FakeBucket.Error(400, "InvalidRequest")
            : serve();
        using var target = _bucket.Target();
        await FileTargetSpec.AssertContractAsync(target);
    }

    [Theory]
    [InlineData("\"00112233445566778899aabbccddeeff\"")]
    [InlineData("W/\"opaque\"")]
    public async Task Bucket_whose_etags_are_not_md5_sums_is_a_target(string etag)
    {
        _bucket.Intercept = (_, serve) => serve() with { Headers = $"ETag: {etag}\r\n" };
        using var target = _bucket.Target();
        await FileTargetSpec.AssertContractAsync(target);
    }

    [Theory]
    [InlineData(403, "AccessDenied")]
    [InlineData(409, "ObjectLockedByBucketPolicy")]
    [InlineData(400, "InvalidRequest")]
    public async Task Locked_object_can_be_written_again_with_the_same_bytes_only_and_refuses_its_deletion(int status, string code)
    {
        _bucket.Intercept = (request, serve) => request.Verb is "PUT" or "DELETE" && _bucket.Objects.ContainsKey(request.Key) ? FakeBucket.Error(status, code) : serve();
        using var target = _bucket.Target();
        await target.PutAsync("a", [1], default);
        await target.PutAsync("a", [1], default);
        Assert.Contains(code, (await Assert.ThrowsAsync<BackupException>(() => target.PutAsync("a", [2], default))).Message, StringComparison.Ordinal);
        Assert.Contains(code, (await Assert.ThrowsAsync<DeleteRefusedException>(() => target.DeleteAsync("a", default))).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, "DEEP_ARCHIVE GLACIER restoring")]
    [InlineData(false, "DEEP_ARCHIVE GLACIER restored restoring")]
    public async Task Listing_shows_which_objects_need_a_restore_from_cold_storage(bool showsRestores, string cold)
    {
        const string Header = "x-amz-optional-object-attributes";
        Array.ForEach(["STANDARD", "GLACIER_IR", "INTELLIGENT_TIERING", "GLACIER", "DEEP_ARCHIVE", "restoring", "restored"], name => _bucket.Objects[name] = [1]);
        _bucket.Intercept = (request, serve) => !showsRestores && request.Headers.ContainsKey(Header) ? FakeBucket.Error(400, "InvalidArgument") : serve();
        _bucket.Attributes = static (request, name) => (name, request.Headers.ContainsKey(Header)) switch
        {
            ("restoring", true) => "<StorageClass>GLACIER</StorageClass><RestoreStatus><IsRestoreInProgress>true</IsRestoreInProgress></RestoreStatus>",
            ("restored", true) => "<StorageClass>GLACIER</StorageClass><RestoreStatus><IsRestoreInProgress>false</IsRestoreInProgress>"
                + "<RestoreExpiryDate>2999-01-01T00:00:00.000Z</RestoreExpiryDate></RestoreStatus>",
            ("restoring" or "restored", _) => "<StorageClass>GLACIER</StorageClass>",
            _ => $"<StorageClass>{name}</StorageClass>",
        };
        using var target = _bucket.Target();
        var listed = await target.ListAsync("", default);
        Assert.Equal(cold.Split(' '), listed.Where(static pair => pair.Value.IsCold).Select(static pair => pair.Key).Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Read_of_a_cold_object_names_the_cause_and_the_next_step()
    {
        _bucket.Intercept = static (_, _) => FakeBucket.Error(403, "InvalidObjectState");
        using var archive = new BackupArchive(_bucket.Target(), null);
        var problem = (await Assert.ThrowsAsync<BackupBrokenException>(() => archive.ReadAsync("a", default))).Problem;
        Assert.Equal(BackupProblemKind.Cold, problem.Kind);
        Assert.Matches("^a is in cold storage; .*restore-object", problem.Message);
    }

    [Theory]
    [InlineData("cut")]
    [InlineData("busy")]
    [InlineData("empty")]
    [InlineData("truncated")]
    public async Task Download_and_listing_that_break_twice_give_the_right_data(string fault)
    {
        using var archive = new BackupArchive(new RetryingTarget(_bucket.Target(), new InstantClock(), static () => 0), null);
        var content = RandomNumberGenerator.GetBytes(100_000);
        await archive.PutAsync("a", archive.Encode("a", content), default);
        var count = 0;
        _bucket.Intercept = (_, serve) => Interlocked.Increment(ref count) % 3 == 0 ? serve() : fault switch
        {
            "cut" => serve() with { Transfer = FakeBucket.Transfer.CutInTheMiddle },
            "busy" => FakeBucket.Error(503, "SlowDown"),
            "empty" => new FakeBucket.Response(200, ""),
            _ => serve() with { Body = serve().Body[..^30] },
        };
        Assert.Equal(content, await archive.ReadAsync("a", default));
        Assert.Equal(["a"], (await archive.ListAsync("", default)).Keys);
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public async Task Read_that_stalls_fails_in_time_for_a_retry(bool isListing, bool begins)
    {
        var clock = new FakeTimeProvider();
        _bucket.Objects["a"] = new byte[1000];
        _bucket.Intercept = (_, serve) => serve() with { Transfer = begins ? FakeBucket.Transfer.StallsInTheMiddle : FakeBucket.Transfer.NeverBegins };
        using var target = _bucket.Target(clock);
        var read = Task.Run(() => isListing ? (Task)target.ListAsync("", default) : target.GetAsync("a", default));
        await Poll.UntilAsync("the read to fail", Timeout, () =>
        {
            clock.Advance(_bucket.Requests.IsEmpty ? TimeSpan.Zero : S3Target.StallTimeout / 2);
            return Task.FromResult(read.IsCompleted);
        });
        Assert.Contains("no data arrived", (await Assert.ThrowsAsync<TransientBackupException>(() => read)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Retries_back_off_are_bounded_and_skip_what_a_retry_cannot_change()
    {
        var (memory, clock) = (new MemoryTarget(), new InstantClock());
        using var target = new RetryingTarget(memory, clock, static () => 0);
        memory.Before = static (_, name) => name == "ok" ? Task.CompletedTask : throw (name == "busy" ? new TransientBackupException("busy") : new BackupException("denied"));
        Assert.Equal("busy (tried 3 times)", (await Assert.ThrowsAsync<BackupException>(() => target.GetAsync("busy", default))).Message);
        await target.GetAsync("ok", default);
        clock.Waits.Clear();

        Assert.Equal("busy (tried 10 times)", (await Assert.ThrowsAsync<BackupException>(() => target.GetAsync("busy", default))).Message);
        await Assert.ThrowsAsync<BackupException>(() => target.PutAsync("busy", [1], default));
        await Assert.ThrowsAsync<BackupException>(() => target.GetAsync("denied", default));
        Assert.Equal([0.25, 0.5, 1, 2, 4, 5, 5, 5, 5, 0.25, 0.5], clock.Waits.Select(static wait => wait.TotalSeconds));
        Assert.Equal(1, memory.Count("GET", "denied"));
    }

    [Fact]
    public async Task Web_identity_is_renewed_with_the_rotated_token_before_it_expires()
    {
        var file = Path.Combine(_dir.Path, "token");
        await File.WriteAllTextAsync(file, "first");
        using var sts = new FakeBucket { Intercept = static (request, _) => AssumeRole(request) };
        using var target = _bucket.Target(environment: WebIdentity(sts, file));
        await target.PutAsync("a", [1], default);
        Assert.Equal("for-first", _bucket.Requests.Last().Headers["x-amz-security-token"]);

        await File.WriteAllTextAsync(file + ".new", "second");
        File.Move(file + ".new", file, overwrite: true);
        await Poll.UntilAsync("new credentials", Timeout, async () =>
            await target.ExistsAsync("a", default) && _bucket.Requests.Last().Headers["x-amz-security-token"] == "for-second");
    }

    [Fact]
    public async Task Web_identity_that_is_rejected_names_the_cause_but_not_the_token()
    {
        var file = Path.Combine(_dir.Path, "token");
        await File.WriteAllTextAsync(file, "hunter2");
        using var sts = new FakeBucket
        {
            Intercept = static (_, _) => new(403, "<ErrorResponse><Error><Code>AccessDenied</Code><Message>Not authorized</Message></Error></ErrorResponse>"),
        };
        using var target = _bucket.Target(environment: WebIdentity(sts, file));
        var message = (await Assert.ThrowsAsync<BackupException>(() => target.ListAsync("", default))).Message;
        Assert.Matches("Not authorized.*trust policy", message);
        Assert.DoesNotContain("hunter2", message, StringComparison.Ordinal);
        Assert.Empty(_bucket.Requests);
    }

    [Fact]
    public async Task Web_identity_that_expires_while_its_issuer_is_down_names_the_cause_and_returns_with_it()
    {
        var file = Path.Combine(_dir.Path, "token");
        await File.WriteAllTextAsync(file, "token");

        // The SDK counts credentials as expired a minute early.
        using var sts = new FakeBucket { Intercept = static (request, _) => AssumeRole(request, seconds: 50) };
        using var target = _bucket.Target(environment: WebIdentity(sts, file));
        await target.PutAsync("a", [1], default);

        sts.Intercept = static (_, _) => new(503, "<Error><Code>Down</Code><Message>issuer is down</Message></Error>");
        var failure = await Assert.ThrowsAnyAsync<BackupException>(() => target.PutAsync("a", [2], default));
        Assert.Contains("issuer is down", failure.Message, StringComparison.Ordinal);

        sts.Intercept = static (request, _) => AssumeRole(request);
        await target.PutAsync("a", [3], default);
    }

    public void Dispose()
    {
        _bucket.Dispose();
        _dir.Dispose();
    }

    internal static Dictionary<string, string> WebIdentity(FakeBucket sts, string tokenFile) => new()
    {
        ["AWS_WEB_IDENTITY_TOKEN_FILE"] = tokenFile,
        ["AWS_ROLE_ARN"] = "arn:aws:iam::123456789012:role/backup",
        ["AWS_ENDPOINT_URL_STS"] = sts.Endpoint,
    };

    /// <summary>By default it grants four minutes, so that the SDK at once begins to renew.</summary>
    internal static FakeBucket.Response AssumeRole(FakeBucket.Request request, int seconds = 240)
        => new(200, string.Create(
        CultureInfo.InvariantCulture,
        $"""
        <AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>
        <AccessKeyId>id</AccessKeyId><SecretAccessKey>secret</SecretAccessKey>
        <SessionToken>for-{HttpUtility.ParseQueryString(Encoding.UTF8.GetString(request.Body))["WebIdentityToken"]}</SessionToken>
        <Expiration>{DateTime.UtcNow.AddSeconds(seconds):s}Z</Expiration>
        </Credentials><AssumedRoleUser><Arn>arn:aws:sts::123456789012:assumed-role/backup/actor-etcd</Arn></AssumedRoleUser>
        </AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>
        """));
}
