using System.IO.Compression;
using System.Net.Sockets;
using System.Text;
using ActorEtcd.Host.Logging;
using ActorEtcd.Host.Server.Observability.Logging;
using ActorEtcd.Specs.Support;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace ActorEtcd.Specs.Host.Server.Observability.Logging;

public sealed class RotatingLogFileSpec : IDisposable
{
    private static readonly LogRotation Keep = LogRotation.Parse(LogRotation.DefaultJson);

    private readonly TempDir _dir = new();
    private readonly FakeTimeProvider _clock = new(new DateTimeOffset(2026, 1, 2, 3, 4, 5, TimeSpan.Zero));

    private string LogPath => Path.Combine(_dir.Path, "logs", "etcd.log");

    public void Dispose() => _dir.Dispose();

    [Fact]
    public void Default_is_lumberjacks() => Assert.Equal(new LogRotation(100, 0, 0, false, false), Keep);

    [Fact]
    public void Line_that_does_not_fit_begins_the_next_file()
    {
        Write(Keep, "aaaaaaa\n", "bbbbbbb\n", "ccccccc\n");

        Assert.Equal("ccccccc\n", File.ReadAllText(LogPath));
        Assert.Equal("aaaaaaa\nbbbbbbb\n", File.ReadAllText(Assert.Single(Aside())));
        Assert.Equal("etcd-2026-01-02T03-04-07.000.log", Path.GetFileName(Aside()[0]));
    }

    [Fact]
    public void Rotated_files_are_compressed_when_configured()
    {
        Write(Keep with { Compress = true }, "aaaaaaaaaaaaaaa\n", "b\n");

        using var packed = new StreamReader(new GZipStream(File.OpenRead(Assert.Single(Aside())), CompressionMode.Decompress));
        Assert.Equal("aaaaaaaaaaaaaaa\n", packed.ReadToEnd());
        Assert.EndsWith(".log.gz", Aside()[0], StringComparison.Ordinal);
    }

    [Fact]
    public void Rotation_keeps_the_configured_number_of_backups_and_leaves_other_files()
    {
        Directory.CreateDirectory(Path.GetDirectoryName(LogPath)!);
        File.WriteAllText(Path.Combine(Path.GetDirectoryName(LogPath)!, "etcd-notes.log"), "mine");
        Write(Keep with { BackupsMax = 2 }, [.. Enumerable.Range(0, 6).Select(i => $"{i}00000000000000\n")]);

        Assert.Equal(["300000000000000\n", "400000000000000\n", "mine"], Aside().Select(File.ReadAllText));
    }

    [Fact]
    public void Old_ones_go()
    {
        using var log = new RotatingLogFile(LogPath, Keep with { DaysMax = 1 }, _clock, bytesMax: 16);
        for (var i = 0; i < 4; i++)
        {
            log.Write(LogSeverity.Info, Encoding.ASCII.GetBytes($"{i}00000000000000\n"));
            _clock.Advance(TimeSpan.FromHours(20));
        }

        Assert.Equal(["100000000000000\n", "200000000000000\n"], Aside().Select(File.ReadAllText));
    }

    [UnixFact("Unix datagram sockets")]
    public void Journal_gets_severity_and_line()
    {
        string path = Path.Combine(_dir.Path, "journal");
        using var journal = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        journal.Bind(new UnixDomainSocketEndPoint(path));
        using (var output = new JournalLogOutput(path))
        {
            output.Write(LogSeverity.Warn, "{}\n"u8);
        }

        byte[] buffer = new byte[1000];
        int count = journal.Receive(buffer);
        Assert.Equal("PRIORITY=4\nSYSLOG_IDENTIFIER=actor-etcd\nMESSAGE={}\n", Encoding.ASCII.GetString(buffer, 0, count));
    }

    [UnixFact("Unix datagram sockets")]
    public void Journal_with_a_new_socket_gets_the_next_line()
    {
        string path = Path.Combine(_dir.Path, "journal");
        using var first = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        using var second = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        first.Bind(new UnixDomainSocketEndPoint(path));
        using var output = new JournalLogOutput(path);
        first.Close();
        output.Write(LogSeverity.Warn, "dropped\n"u8);
        second.Bind(new UnixDomainSocketEndPoint(path));

        output.Write(LogSeverity.Warn, "{}\n"u8);

        Assert.NotEqual(0, second.Available);
    }

    [Fact]
    public void Journal_that_is_not_there_is_an_error_at_the_start()
        => Assert.Throws<IOException>(() => new JournalLogOutput(Path.Combine(_dir.Path, "nobody")));

    private void Write(LogRotation rotation, params string[] lines)
    {
        using var log = new RotatingLogFile(LogPath, rotation, _clock, bytesMax: 16);
        foreach (string line in lines)
        {
            log.Write(LogSeverity.Info, Encoding.ASCII.GetBytes(line));
            _clock.Advance(TimeSpan.FromSeconds(1));
        }
    }

    private string[] Aside() => [.. Directory.GetFiles(Path.GetDirectoryName(LogPath)!, "etcd-*").Order(StringComparer.Ordinal)];
}
