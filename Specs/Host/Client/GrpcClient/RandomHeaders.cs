namespace ActorEtcd.Specs.Host.Client.GrpcClient;

/// <summary>Paths and metadata with sizes around the limits of HPACK, the proxy, a frame and a header list.</summary>
internal sealed class RandomHeaders(Random random)
{
    private static readonly int[] Limits = [127, 4096, 8192, 16_384, 32_768];
    private static readonly string[] Names = ["token", "authorization", "hasleader", "client-api-version", "traceparent", "other"];
    private static readonly string[] InvalidNames = ["", "Upper", ":path", "connection", "te", "content-length", "a b", "é"];
    private static readonly string[] Oddities = ["\0", "\r\n", "\u007f", "\ud800", "é", " "];

    /// <summary>A service name and metadata that together are about as large as one of the limits.</summary>
    public (string Service, List<KeyValuePair<string, string>> Metadata) Next()
    {
        int total = Math.Max(1, Pick(Limits) + random.Next(-500, 100));
        int inPath = Pick([1, total, Math.Max(1, total - 200), random.Next(1, total + 1)]);
        List<KeyValuePair<string, string>> metadata = [];
        if (total > inPath)
        {
            metadata.Add(new(Pick(Names), new string('Z', total - inPath)));
        }

        return (new string('s', inPath), metadata);
    }

    /// <summary>Like <see cref="Next"/>, and often with something that HTTP/2 forbids.</summary>
    public (string Service, List<KeyValuePair<string, string>> Metadata) NextUnchecked()
    {
        (string service, List<KeyValuePair<string, string>> metadata) = Next();
        switch (random.Next(8))
        {
            case 0: service += Pick(Oddities); break;
            case 1: metadata.Add(new(Pick(InvalidNames), "1")); break;
            case 2: metadata.Add(new("odd", $"a{Pick(Oddities)}b")); break;
            case 3: metadata.AddRange(Enumerable.Repeat(KeyValuePair.Create("n", "v"), random.Next(50, 300))); break;
            default: break;
        }

        return (service, metadata);
    }

    public T Pick<T>(T[] choices) => choices[random.Next(choices.Length)];
}
