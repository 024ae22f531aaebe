using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Server.Api.Gateway;
using ActorEtcd.Specs.Host.Support;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Xunit;

namespace ActorEtcd.Specs.Host.Fuzzing.Targets;

/// <summary>
/// The gateway's request bodies. Fragmentation does not change the result, every error can be reported, accepted messages survive a
/// round trip, and Google.Protobuf reads the same values. The kind is the path.
/// </summary>
internal sealed partial class JsonTarget : FuzzTarget
{
    private static readonly JsonParser Reference = new(JsonParser.Settings.Default.WithIgnoreUnknownFields(true));
    private static readonly GatewayErrors Errors = new(new Version(3, 7));

    public override int ShortRunInputs => 2500;

    public override IEnumerable<FuzzInput> Seeds(Random random)
    {
        var generator = new RequestGenerator(random.Next(), comparesHashes: false);
        foreach (IMessage request in Enumerable.Range(0, 40).Select(_ => generator.Next()).Where(static request => request.CalculateSize() < 1000))
        {
            string path = GatewayRoutes.InOrder.First(row => row.Method.InputType == request.Descriptor).Path;
            yield return new(path, random.Next(2) == 0 ? GatewayJson.Body(request).ToArray() : Encoding.UTF8.GetBytes(JsonFormatter.Default.Format(request)));
        }

        yield return new("watch", [.. """{"create_request":{"key":"-_8","filters":["NOPUT",1],"start_revision":1.5e1}}"""u8], [.. """ {"progressRequest":{}}"""u8]);
        yield return new("lease/keepalive", Encoding.UTF8.GetBytes($$"""{"other":["\"}\\","{{new string('x', 1100)}}"],"ID":"-7"}"""), [.. "\n{}"u8]);
        yield return new("auth/user/add", Encoding.UTF8.GetBytes($$"""{"name":"\u00e9\n{{new string('x', 50)}}","options":{"no_password":true},"password":null}"""));
        yield return new("cluster/member/update", [.. """{"ID":"18446744073709551615","peerURLs":["http://a:1","http://b:2"]}"""u8]);
    }

    public override bool Check(string kind, byte[] bytes)
    {
        MethodDescriptor method = GatewayRoutes.All[kind];
        List<IMessage?> messages = Read(method, bytes, FragmentBytes(bytes));
        Assert.True(messages.SequenceEqual(Read(method, bytes, Math.Max(1, bytes.Length))), "fragmentation changes the result");
        var json = new Utf8JsonReader(bytes, new JsonReaderOptions { AllowMultipleValues = true, MaxDepth = 1000 });
        foreach (IMessage message in messages.OfType<IMessage>())
        {
            Assert.True(message.Equals(Read(method, GatewayJson.Body(message).ToArray(), 1000)[0]), "the round trip changes the message");
            Assert.True(json.Read());
            int start = (int)json.TokenStartIndex;
            json.Skip();
            string text = Encoding.UTF8.GetString(bytes, start, (int)json.BytesConsumed - start);
            if (!ReadDifferently().IsMatch(text) && Try<IMessage, Exception>(() => Reference.Parse(text, method.InputType)) is { } expected)
            {
                Assert.True(expected.Equals(message), $"{message}, expected {expected}");
            }
        }

        return !messages.Contains(null);
    }

    /// <summary>The messages, and null at an error.</summary>
    private static List<IMessage?> Read(MethodDescriptor method, byte[] bytes, int fragmentBytes) => Feed(bytes, fragmentBytes, async pipe =>
    {
        List<IMessage?> messages = [];
        var reader = new JsonBodyReader(pipe, method, new ProtoJsonReader(isGatewayV2: true), 1 << 20);
        try
        {
            while ((method.IsClientStreaming || messages.Count == 0) && await reader.NextAsync(CancellationToken.None) is { } message)
            {
                messages.Add(message);
            }
        }
        catch (ProtoJsonException error)
        {
            JsonDocument.Parse(Errors.Body(new GrpcStatus(StatusCode.InvalidArgument, error.Message))).Dispose();
            messages.Add(null);
        }

        return messages;
    });

    // Google.Protobuf rounds numbers to doubles, and lets null clear an earlier duplicate.
    [GeneratedRegex(@"[:,\[]\s*-?[\d.]*(\d{16}|\d[eE])|null")]
    private static partial Regex ReadDifferently();
}
