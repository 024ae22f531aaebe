using System.Globalization;
using ActorEtcd.Raft.Arbiter;

namespace ActorEtcd.Host.Member.Arbiter;

/// <summary>The stored form of a record. Stores compare texts, so each record has exactly one.</summary>
internal static class RecordText
{
    public static string Of(ArbiterRecord record) => record.Epoch == 0 ? "closed"
        : record.IsOpen ? $"epoch {record.Epoch} open"
        : $"epoch {record.Epoch} held by {record.Holder}";

    /// <returns>Null for any text that <see cref="Of"/> does not produce.</returns>
    public static ArbiterRecord? Parse(string? text)
    {
        var (words, culture) = (text?.Split(' ') ?? [], CultureInfo.InvariantCulture);
        var record = new ArbiterRecord(
            long.TryParse(words.ElementAtOrDefault(1), NumberStyles.None, culture, out var epoch) ? epoch : 0,
            new(ulong.TryParse(words.ElementAtOrDefault(4), NumberStyles.HexNumber, culture, out var id) ? id : 0));
        return Of(record) == text ? record : null;
    }
}
