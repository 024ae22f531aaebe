using System.Net.Security;
using Microsoft.AspNetCore.Connections;

namespace ActorEtcd.Host.Server.Net.Http2;

/// <summary>A TLS connection, which half-closes with a close_notify alert.</summary>
internal sealed class TlsBytes(ConnectionContext connection, SslStream tls) : PipeBytes(connection)
{
    private bool _hasNotified;

    // SslStream does not synchronize its shutdown with a concurrent read, so the reader sends the alert.
    public override void EndOutput() => InterruptRead();

    protected override Task OnReadInterruptedAsync() => Interlocked.Exchange(ref _hasNotified, true) ? Task.CompletedTask : tls.ShutdownAsync();
}
