using System.Buffers;
using System.IO.Pipelines;
using System.Text.Json;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Server.Net.Budgets;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace ActorEtcd.Host.Server.Api.Gateway;

/// <summary>Reads JSON messages from a request body. For a streaming call, each message is returned as soon as it is complete.</summary>
internal sealed class JsonBodyReader(PipeReader body, MethodDescriptor method, ProtoJsonReader messages, long maxBytes)
{
    private const int DepthMax = 256;

    /// <summary>Up to this size an incomplete message is parsed too, so that a syntax error is reported at once.</summary>
    private const int EagerBytesMax = 1024;

    /// <summary>What a token is charged besides its text: <c>{}</c> becomes an index entry and a message.</summary>
    private const int TokenBytes = 24;

    private static readonly JsonReaderOptions Options = new() { MaxDepth = DepthMax };

    private JsonValueEnd _end = new();

    /// <summary>The bytes given to the JSON parser so far, which must stay linear in the size of the body.</summary>
    public long ParsedBytes { get; private set; }

    /// <summary>Charges the buffered bytes to the client's budget; false if they exceed it.</summary>
    public Func<long, bool> TryHold { get; init; } = static _ => true;

    /// <summary>The next message; null at the end of the body.</summary>
    /// <exception cref="ProtoJsonException">The next JSON value is not a valid request message.</exception>
    public async ValueTask<IMessage?> NextAsync(CancellationToken cancellationToken)
    {
        TryHold(0);
        while (true)
        {
            var result = await body.ReadAsync(cancellationToken);
            var buffer = SkipBlanks(result.Buffer);
            IMessage? message;
            try
            {
                // The copy that parsing makes is charged when it is made.
                Hold(buffer.Length * (ClientBudgets.RequestCopies - 1) / ClientBudgets.RequestCopies);
                message = Read(ref buffer, result.IsCompleted);
            }
            catch
            {
                // Release the buffer, so that the server can drain the rest of the request.
                body.AdvanceTo(result.Buffer.End);
                throw;
            }

            if (message is not null)
            {
                body.AdvanceTo(buffer.Start);
                return message;
            }

            body.AdvanceTo(buffer.Start, buffer.End);
            if (result.IsCompleted)
            {
                return null;
            }
        }
    }

    private static bool EndsLine(in ReadOnlySequence<byte> buffer) => buffer.Slice(buffer.Length - 1).FirstSpan[0] == '\n';

    private static ReadOnlySequence<byte> SkipBlanks(ReadOnlySequence<byte> buffer)
    {
        var reader = new SequenceReader<byte>(buffer);
        reader.AdvancePastAny((byte)' ', (byte)'\t', (byte)'\r', (byte)'\n');
        return reader.UnreadSequence;
    }

    /// <summary>Counts the tokens of the first message, as far as it is valid.</summary>
    private static long TokensOfFirst(in ReadOnlySequence<byte> buffer, bool isFinal)
    {
        var reader = new Utf8JsonReader(buffer, isFinal, new JsonReaderState(Options));
        long count = 0;
        try
        {
            while (reader.Read() && (count == 0 || reader.CurrentDepth > 0))
            {
                count++;
            }
        }
        catch (JsonException)
        {
            // The parser reports it.
        }

        return count;
    }

    private void Hold(long bytes)
    {
        if (!TryHold(bytes))
        {
            throw EtcdErrors.TooManyRequests.ToException();
        }
    }

    /// <returns>Null until the buffer holds a complete message.</returns>
    private IMessage? Read(ref ReadOnlySequence<byte> buffer, bool isFinal)
    {
        if (buffer.Length > maxBytes)
        {
            throw new GrpcStatusException(
                StatusCode.ResourceExhausted, $"grpc: received message larger than max ({buffer.Length} vs. {maxBytes})");
        }

        // Parse a unary request only when it is likely to be complete: at the end of the body, or at a newline, because a WebSocket
        // body stays open.
        var isWorthParsing = !buffer.IsEmpty && (method.IsClientStreaming || isFinal || EndsLine(buffer));
        if (!isWorthParsing)
        {
            return null;
        }

        // Parsing a large message again after every fragment would take quadratic time.
        var isDue = isFinal || buffer.Length <= EagerBytesMax || _end.IsIn(buffer);
        if (!isDue || !TryRead(ref buffer, isFinal, out var message))
        {
            return null;
        }

        _end = new();
        return message;
    }

    private bool TryRead(ref ReadOnlySequence<byte> buffer, bool isFinal, out IMessage? message)
    {
        Hold(buffer.Length + (buffer.Length > EagerBytesMax ? TokensOfFirst(buffer, isFinal) * TokenBytes : 0));
        try
        {
            var reader = new Utf8JsonReader(buffer, isFinal, new JsonReaderState(Options));
            var isComplete = JsonDocument.TryParseValue(ref reader, out var document);
            ParsedBytes += isComplete ? reader.BytesConsumed : buffer.Length;
            if (document is null)
            {
                message = null;
                return false;
            }

            using (document)
            {
                buffer = buffer.Slice(reader.Position);
                message = messages.Read(document.RootElement, method.InputType);
                return true;
            }
        }
        catch (JsonException error)
        {
            throw new ProtoJsonException($"invalid JSON at line {error.LineNumber + 1}, byte {error.BytePositionInLine + 1}", error);
        }
        catch (InvalidOperationException error)
        {
            // JsonDocument detects invalid UTF-8 only when the string is accessed.
            throw new ProtoJsonException("invalid JSON: a string is not UTF-8", error);
        }
    }
}
