using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using ActorEtcd.Host.Backup.Targets;
using ActorEtcd.Host.Member.Backup;

namespace ActorEtcd.Host.Backup.Format;

/// <summary>The objects at a backup URL, decoded with one key. Thread-safe. Every request has a timeout.</summary>
internal sealed class BackupArchive(IBackupTarget target, BackupKey? key) : IDisposable
{
    /// <summary>Requests in flight for small objects.</summary>
    public const int Parallelism = 16;

    /// <summary>A transfer may be this slow.</summary>
    private const int BytesPerSecondMin = 128 * 1024;

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromMinutes(2);

    public string Location => target.Location;

    public bool IsLocal => target.IsLocal;

    /// <summary>Change it only while nothing uses the archive.</summary>
    public BackupKey? Key { get; set; } = key;

    public bool IsEncrypted => Key is not null;

    public TimeProvider Clock { get; init; } = TimeProvider.System;

    /// <summary>Counts requests and bytes, when given.</summary>
    public BackupStatus? Status { get; init; }

    /// <summary>Neither contacts the target nor creates anything.</summary>
    /// <exception cref="BackupException">The URL or the key file is invalid.</exception>
    public static BackupArchive Open(string url, string? keyFile)
    {
        var parsed = BackupUrl.Parse(url, out var refusal) ?? throw new BackupException($"invalid backup URL: {refusal}");
        return new BackupArchive(TargetOf(parsed), string.IsNullOrEmpty(keyFile) ? null : BackupKey.Load(keyFile));
    }

    public static IBackupTarget TargetOf(BackupUrl url) =>
        url.Bucket is null
            ? new FileTarget(url.Path)
            : new RetryingTarget(new S3Target(url, Environment.GetEnvironmentVariable), TimeProvider.System, Random.Shared.NextDouble);

    public string HashOf(ReadOnlySpan<byte> content) => Convert.ToHexStringLower(Key?.Hash(content) ?? SHA256.HashData(content), 0, 20);

    public byte[] Encode(string name, ReadOnlySpan<byte> content) => ObjectCodec.Encode(name, content, Key);

    public byte[] Encode<T>(string name, T content, JsonTypeInfo<T> type) => Encode(name, JsonSerializer.SerializeToUtf8Bytes(content, type));

    public Task WriteAsync<T>(string name, T content, JsonTypeInfo<T> type, CancellationToken cancellation) =>
        PutAsync(name, Encode(name, content, type), cancellation);

    /// <summary>Stores an empty object beside a run's header.</summary>
    public Task MarkAsync(string directory, string run, string suffix, CancellationToken cancellation)
    {
        var name = ObjectNames.OfRun(directory, run, suffix);
        return PutAsync(name, Encode(name, []), cancellation);
    }

    public async Task PutAsync(string name, byte[] encoded, CancellationToken cancellation)
    {
        var timeout = RequestTimeout + TimeSpan.FromSeconds(encoded.Length / BytesPerSecondMin);
        await RequestAsync(token => DoneAsync(target.PutAsync(name, encoded, token)), timeout, cancellation).ConfigureAwait(false);
        Status?.CountUpload(encoded.Length);
    }

    /// <exception cref="BackupBrokenException">The object is missing, corrupt or in cold storage.</exception>
    public async Task<byte[]> ReadAsync(string name, CancellationToken cancellation)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                var stored = await RequestAsync(token => target.GetAsync(name, token), ReadTimeout, cancellation).ConfigureAwait(false);
                return ObjectCodec.Decode(name, stored ?? throw new BackupBrokenException(BackupProblem.Missing(name)), Key);
            }
            catch (ColdObjectException)
            {
                throw new BackupBrokenException(BackupProblem.Cold(name));
            }
            catch (BackupBrokenException broken) when (broken.Problem.Kind == BackupProblemKind.Corrupt && !IsLocal && attempt < RetryingTarget.FewAttempts)
            {
                // A proxy can truncate or alter a download without an error.
            }
        }
    }

    /// <inheritdoc cref="ReadAsync(string, CancellationToken)"/>
    public async Task<T> ReadAsync<T>(string name, JsonTypeInfo<T> type, CancellationToken cancellation)
    {
        var content = await ReadAsync(name, cancellation).ConfigureAwait(false);
        try
        {
            return JsonSerializer.Deserialize(content, type) ?? throw new JsonException("it is null");
        }
        catch (JsonException invalid)
        {
            throw new BackupBrokenException(BackupProblem.Corrupt(name, invalid.Message));
        }
    }

    /// <inheritdoc cref="ReadAsync(string, CancellationToken)"/>
    public async Task<LogObject> ReadAsync(LogFile file, CancellationToken cancellation) =>
        LogObject.Decode(file, await ReadAsync(file.Name, cancellation).ConfigureAwait(false));

    /// <inheritdoc cref="ReadAsync(string, CancellationToken)"/>
    public Task<BaseManifest> ReadBaseAsync(string directory, string run, CancellationToken cancellation) =>
        ReadAsync(ObjectNames.OfRun(directory, run, ObjectNames.BaseSuffix), ArchiveJson.Default.BaseManifest, cancellation);

    /// <summary>Lookups in a local directory are not counted as requests.</summary>
    public Task<bool> ExistsAsync(string name, CancellationToken cancellation) =>
        RequestAsync(token => target.ExistsAsync(name, token), RequestTimeout, cancellation, isCounted: !IsLocal);

    /// <inheritdoc cref="IBackupTarget.ListAsync"/>
    public Task<IReadOnlyDictionary<string, ListedObject>> ListAsync(string directory, CancellationToken cancellation) =>
        RequestAsync(token => target.ListAsync(directory, token), ReadTimeout, cancellation);

    /// <summary>The directories that hold timelines.</summary>
    public async Task<string[]> ListDirectoriesAsync(CancellationToken cancellation) =>
        [.. (await ListAsync("", cancellation).ConfigureAwait(false)).Keys.Where(ObjectNames.IsDirectory).Select(static name => name[..^1]).Order(StringComparer.Ordinal)];

    /// <summary>A run's log objects, in order, without those that a merged object contains.</summary>
    public async Task<LogFile[]> ListLogAsync(string directory, string run, CancellationToken cancellation) =>
        LogCover.Of(await ListStoredLogAsync(directory, run, cancellation).ConfigureAwait(false));

    /// <summary>All of a run's log objects, in order.</summary>
    public async Task<LogFile[]> ListStoredLogAsync(string directory, string run, CancellationToken cancellation)
    {
        var log = ObjectNames.Log(directory, run);
        return
        [
            .. from listed in await ListAsync(log, cancellation).ConfigureAwait(false)
               let range = ObjectNames.RangeOf(listed.Key)
               where range is not null
               orderby range!.Value.First
               select new LogFile(log + listed.Key, range!.Value.First, range.Value.Last, listed.Value.Bytes, listed.Value.IsCold),
        ];
    }

    public Task DeleteAsync(string name, CancellationToken cancellation) =>
        RequestAsync(token => DoneAsync(target.DeleteAsync(name, token)), RequestTimeout, cancellation);

    public void Dispose() => target.Dispose();

    private static async Task<bool> DoneAsync(Task request)
    {
        await request.ConfigureAwait(false);
        return true;
    }

    private async Task<T> RequestAsync<T>(Func<CancellationToken, Task<T>> request, TimeSpan timeout, CancellationToken cancellation, bool isCounted = true)
    {
        cancellation.ThrowIfCancellationRequested();
        if (isCounted)
        {
            Status?.CountRequest();
        }

        using var deadline = new CancellationTokenSource(timeout, Clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, deadline.Token);
        try
        {
            return await request(either.Token).WaitAsync(either.Token).ConfigureAwait(false);
        }
        catch (Exception) when (either.IsCancellationRequested)
        {
            cancellation.ThrowIfCancellationRequested();
            throw new BackupException($"{Location}: no response within {(int)timeout.TotalSeconds} s");
        }
    }
}
