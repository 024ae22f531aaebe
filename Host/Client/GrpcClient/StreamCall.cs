using System.Threading.Channels;

namespace ActorEtcd.Host.Client.GrpcClient;

/// <summary>A streaming call as the connection sees it; users hold a DuplexCall.</summary>
internal sealed class StreamCall<TRequest, TResponse> : ClientCall
{
    private readonly GrpcMethod<TRequest, TResponse> _method;
    private readonly Channel<(TResponse Message, int Size)> _received;

    public StreamCall(ClientConnection connection, MethodState state, GrpcMethod<TRequest, TResponse> method)
        : base(connection, state)
    {
        _method = method;
        _received = Channel.CreateUnbounded<(TResponse, int)>(new UnboundedChannelOptions
        {
            SingleReader = true,
            SingleWriter = true,
            AllowSynchronousContinuations = connection.Options.InlineContinuations,
        });
    }

    public override ReadCredit ReadCredit { get; } = new();

    public ChannelReader<(TResponse Message, int Size)> Received => _received.Reader;

    protected override bool Adopts => _method.Adopt is not null;

    protected override void OnMessage(ReadOnlySpan<byte> message) => Add(_method.Parse(message), message.Length);

    protected override void OnAdopted(byte[] message) => Add(_method.Adopt!(message), message.Length);

    protected override void OnCompleted(Exception? failure)
    {
        _received.Writer.TryComplete(failure);
    }

    private void Add(TResponse message, int length)
    {
        ReadCredit.OnMessage();
        _received.Writer.TryWrite((message, length + 5));
    }
}
