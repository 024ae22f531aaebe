using System.IO.Pipelines;
using System.Net.Security;
using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Host.Client.Tls.Platform;
using ActorEtcd.Host.Config;
using Microsoft.Extensions.Logging;

namespace ActorEtcd.Host.Server.Net.Tls;

/// <summary>
/// Tests a certificate with a handshake in memory. What the TLS library refuses depends on its version and on the
/// machine's policy, and shows only in a handshake. Without this, a member would be ready and fail every connection.
/// </summary>
internal static class TrialHandshake
{
    // The caller blocks, so the two ends run on its thread and need none from a pool that may be starved.
    private static readonly PipeOptions Inline = new(
        readerScheduler: PipeScheduler.Inline, pauseWriterThreshold: 0, useSynchronizationContext: false);

    /// <summary>
    /// Reads a certificate, now and whenever it changes, and tests whether the TLS library can present it. A failure
    /// is only logged, because the member may work without that certificate. Whether others trust it is not tested.
    /// </summary>
    /// <param name="rejected">Called for a renewal that is invalid, or that fails where the previous one works.</param>
    /// <exception cref="ConfigException">A file is missing or invalid.</exception>
    public static FileMonitor<Result> Monitor(
        string certificatePath, string keyPath, TlsProtocol protocol, ILogger logger, Action<Exception> rejected)
    {
        var previousWorks = false;
        var monitor = new FileMonitor<Result>([certificatePath, keyPath], Read, rejected);
        _ = monitor.Current;
        return monitor;

        Result Read()
        {
            var own = CertificateFiles.ReadCertificate(certificatePath, keyPath);
            var fault = FaultOf(own, certificatePath, protocol);
            if (fault is null)
            {
                previousWorks = true;
            }
            else if (previousWorks)
            {
                throw new ConfigException(fault);
            }
            else
            {
                logger.LogError("{Problem}", fault);
            }

            return new Result(own, fault);
        }
    }

    private static string? FaultOf(OwnCertificate own, string certificatePath, TlsProtocol protocol)
    {
        if (FailureOf(own, protocol) is not { } failure)
        {
            return null;
        }

        var worksWithOtherSuites = FailureOf(own, protocol with { CipherSuites = null }) is null;
        var advice = worksWithOtherSuites
            ? "none of --cipher-suites works with its key, so add a suite for that type of key"
            : "replace it with one that this machine's TLS library accepts";
        return $"cannot use the certificate {certificatePath}: a trial handshake failed ({failure}); {advice}";
    }

    private static string? FailureOf(OwnCertificate own, TlsProtocol protocol)
    {
        var (toServer, toClient) = (new Pipe(Inline), new Pipe(Inline));
        var server = RunAsync(toServer, toClient, tls => tls.AuthenticateAsServerAsync(ServerOptions(own, protocol)));
        var client = RunAsync(toClient, toServer, tls => tls.AuthenticateAsClientAsync(ClientOptions(protocol)));
        return server.GetAwaiter().GetResult() ?? client.GetAwaiter().GetResult();
    }

    private static async Task<string?> RunAsync(Pipe input, Pipe output, Func<SslStream, Task> authenticate)
    {
        // A reload happens within a real handshake, whose hooks the trial must not use up.
        OpenSslHandshake.Expected = new ExpectedHandshake();
        try
        {
            using var tls = new SslStream(new DuplexStream(input.Reader.AsStream(), output.Writer.AsStream()));
            await authenticate(tls).ConfigureAwait(false);
            return null;
        }
        catch (Exception failure)
        {
            return failure.GetBaseException().Message;
        }
        finally
        {
            await output.Writer.CompleteAsync().ConfigureAwait(false);
        }
    }

    private static SslServerAuthenticationOptions ServerOptions(OwnCertificate own, TlsProtocol protocol) => new()
    {
        ServerCertificateContext = own.ForAccepting(OpenSslHandshake.Expected),
        EnabledSslProtocols = protocol.Versions,
        CipherSuitesPolicy = protocol.CipherSuites,
        AllowTlsResume = false,
    };

    private static SslClientAuthenticationOptions ClientOptions(TlsProtocol protocol) => new()
    {
        TargetHost = "localhost",
        EnabledSslProtocols = protocol.Versions,
        CipherSuitesPolicy = protocol.CipherSuites,
        AllowTlsResume = false,
        CertificateChainPolicy = CertificateChain.PolicyFor([]),
        RemoteCertificateValidationCallback = static (_, certificate, _, _) => certificate is not null,
    };

    /// <summary>A certificate, and why its handshake failed; null if it succeeded.</summary>
    internal sealed record Result(OwnCertificate Own, string? Fault);

    private sealed class DuplexStream(Stream input, Stream output) : Stream
    {
        public override bool CanRead => true;

        public override bool CanWrite => true;

        public override bool CanSeek => false;

        public override long Length => throw new NotSupportedException();

        public override long Position
        {
            get => throw new NotSupportedException();
            set => throw new NotSupportedException();
        }

        public override int Read(byte[] buffer, int offset, int count) => input.Read(buffer, offset, count);

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
            => input.ReadAsync(buffer, cancellationToken);

        public override void Write(byte[] buffer, int offset, int count) => output.Write(buffer, offset, count);

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
            => output.WriteAsync(buffer, cancellationToken);

        public override void Flush() => output.Flush();

        public override Task FlushAsync(CancellationToken cancellationToken) => output.FlushAsync(cancellationToken);

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();
    }
}
