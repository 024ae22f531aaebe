using System.Diagnostics;
using ActorEtcd.Host.Backup.Targets;
using ActorEtcd.Host.Member.Backup;
using ActorEtcd.Specs.Host.Backup;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;

namespace ActorEtcd.Specs.Processes.Host.Backup;

/// <summary>rclone's S3 server on loopback, with one bucket, for long specs. It checks signatures.</summary>
internal sealed class S3Server : IAsyncDisposable
{
    public const string Bucket = "backups";

    private readonly TempDir _dir = new();
    private readonly int _port = FreePorts.Next();
    private Process? _process;

    public static async Task<S3Server> StartAsync()
    {
        Environment.SetEnvironmentVariable("AWS_EC2_METADATA_DISABLED", "true");
        var server = new S3Server();
        Directory.CreateDirectory(Path.Combine(server._dir.Path, "data", Bucket));
        try
        {
            await server.ResumeAsync();
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    public string Url(string prefix, string bucket = Bucket) => $"s3://{bucket}/{prefix}?endpoint=http://127.0.0.1:{_port}";

    public S3Target Target(string prefix, string bucket = Bucket, string? secret = null) => new(
        BackupUrl.Parse(Url(prefix, bucket), out _)!,
        name => name == "AWS_SECRET_ACCESS_KEY" && secret is not null ? secret : FakeBucket.Variables.GetValueOrDefault(name));

    public async Task ResumeAsync()
    {
        string[] arguments =
        [
            "serve", "s3", Path.Combine(_dir.Path, "data"), "--addr", $"127.0.0.1:{_port}", "--auth-key", "specs,specs-secret",
            "--config", Path.Combine(_dir.Path, "rclone.conf"), "--cache-dir", Path.Combine(_dir.Path, "cache"), "--log-file", Path.Combine(_dir.Path, "log"),
        ];
        _process = Process.Start(CondaPackage.Program("rclone", "rclone"), arguments);
        using var target = Target("");
        await Poll.UntilAsync("the S3 server to respond", TimeSpan.FromSeconds(60), async () => await target.ListAsync("", default) is not null);
    }

    public async Task KillAsync()
    {
        using var process = _process;
        _process = null;
        process?.Kill();
        await (process?.WaitForExitAsync() ?? Task.CompletedTask);
    }

    public async ValueTask DisposeAsync()
    {
        await KillAsync();
        _dir.Dispose();
    }
}
