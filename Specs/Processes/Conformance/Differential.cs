using System.Text;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Host.Support;
using Google.Protobuf;

namespace ActorEtcd.Specs.Processes.Conformance;

/// <summary>Sends every request to a reference server and to another one and notes where the responses differ.</summary>
internal sealed class Differential(EtcdChannel reference, EtcdChannel other)
{
    private const int DifferencesMax = 10;

    private readonly Normaliser _referenceView = new();
    private readonly Normaliser _otherView = new();
    private readonly StringBuilder _differences = new();
    private readonly VersionDifference _versions = new();
    private int _step;

    public int Differences { get; private set; }

    public bool HasSeenEnough => Differences >= DifferencesMax;

    /// <summary>The first difference is that the reference did not respond.</summary>
    public bool HasLostReference { get; private set; }

    public string Report => _differences.ToString();

    /// <summary>How often each outcome occurred, to show that the requests reach what they should.</summary>
    public SortedDictionary<string, int> Outcomes { get; } = new(StringComparer.Ordinal);

    /// <summary>The reference's response, or null if it was an error.</summary>
    public async Task<IMessage?> SendAsync(IMessage message, RequestGenerator? generator = null)
    {
        _step++;
        KvRequest request = KvRequest.Of(message);
        (IMessage? expected, string expectedError) = await RespondAsync(reference, request, _referenceView);
        (IMessage? actual, string actualError) = await RespondAsync(other, request, _otherView);
        if (message is LeaseGrantRequest { ID: 0 }
            && expected is LeaseGrantResponse { ID: not 0 } first && actual is LeaseGrantResponse { ID: not 0 } second)
        {
            long placeholder = _referenceView.Learn(first.ID);
            _otherView.Learn(second.ID);
            generator?.Granted(placeholder);
        }

        string outcome = expected != null ? $"{request.Name} OK" : $"{request.Name} {expectedError}";
        Outcomes[outcome] = Outcomes.GetValueOrDefault(outcome) + 1;
        string expectedText = expected != null ? _referenceView.Text(expected) : expectedError;
        string actualText = actual != null ? _otherView.Text(actual) : actualError;
        if (expectedText != actualText && !_versions.Explains(_step, message, expectedError, actual, actualError))
        {
            HasLostReference |= Differences == 0 && expectedError.StartsWith("Unavailable", StringComparison.Ordinal);
            Differences++;
            _differences.AppendLine($"request {_step}: {Shortened(request.ToString())}");
            _differences.AppendLine($"  expected {Shortened(expectedText)}");
            _differences.AppendLine($"  actual   {Shortened(actualText)}");
        }

        return expected;
    }

    private static string Shortened(string text)
    {
        const int LengthMax = 3_000;
        return text.Length <= LengthMax ? text : text[..LengthMax] + "...";
    }

    private static async Task<(IMessage? Response, string Error)> RespondAsync(
        EtcdChannel channel, KvRequest request, Normaliser view)
    {
        try
        {
            IMessage response = await request.Send(channel, view.ForServer(request.Message), null);
            TieOrder.Settle(request.Message, response);
            return (response, "");
        }
        catch (GrpcCallException failure)
        {
            return (null, failure.Message);
        }
    }
}
