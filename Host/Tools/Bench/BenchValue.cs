using System.Globalization;
using System.Net;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Text;

namespace ActorEtcd.Host.Tools.Bench;

/// <summary>The value of a flag. Its conversions throw a <see cref="FormatException"/> that names the flag.</summary>
internal sealed record BenchValue(string Name, string Text)
{
    public bool Switch() => GoText.ParseBool(Text) ?? throw Invalid("is neither true nor false");

    public long Number()
        => long.TryParse(Text, NumberStyles.None, CultureInfo.InvariantCulture, out long number) ? number : throw Invalid("is not a number");

    public int Small() => Number() <= 1 << 30 ? (int)Number() : throw new FormatException($"--{Name}: {Number()} is too large");

    public bool IsSerializable() => Text is "l" or "s" ? Text == "s" : throw Invalid("is neither l nor s");

    public string Credentials()
        => Text.Contains(':', StringComparison.Ordinal) ? Text : throw new FormatException($"--{Name} needs the form name:password");

    public int[] ProcessIds() => [.. Items().Select(static item => item.Small())];

    public ClientEndpoint[] Endpoints() => [.. Items().Select(static item =>
        ClientEndpoint.Parse(item.Text.Trim()) is { Address: not IPEndPoint { Port: 0 } and not DnsEndPoint { Port: 0 } } endpoint
            ? endpoint
            : throw item.Invalid("is not host:port"))];

    private IEnumerable<BenchValue> Items() => Text.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(item => this with { Text = item });

    private FormatException Invalid(string reason) => new($"--{Name}: \"{Text}\" {reason}");
}
