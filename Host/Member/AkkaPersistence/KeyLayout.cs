using System.Globalization;
using System.Text;

namespace ActorEtcd.Host.Member.AkkaPersistence;

/// <summary>
/// The keys of the plug-in, a stored format that <c>docs/internals/persistence.md</c> describes. Ids and tags are escaped, so that none
/// is a prefix of another's keys. Numbers have a fixed width, so that keys sort by them.
/// </summary>
internal sealed class KeyLayout(string prefix)
{
    private const int Digits = 16;
    private const uint Fences = 4096;

    public string Root { get; } = $"{prefix}v1/";

    /// <summary>Every transaction with tagged events writes this key.</summary>
    public string TagClock => $"{Root}tag-clock";

    public string Ids => $"{Root}ids/";

    public string Heads => $"{Root}heads/";

    public string AllSnapshots => $"{Root}snapshots/";

    public string Uploads => $"{Root}uploads/";

    public static string Number(long number) => number.ToString("x16", CultureInfo.InvariantCulture);

    public static long NumberAt(string key, int start) => long.Parse(key.AsSpan(start, Digits), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture);

    /// <summary>The end of a record's key. Its size lets a reader bound a page before it reads any value.</summary>
    public static string RecordName(string id, long last, int size) => $"{Escape(id)}/{Number(last)}/{Number(size)}";

    public static long LastOf(string recordKey) => NumberAt(recordKey, recordKey.Length - (2 * Digits) - 1);

    public static long SizeOf(string recordKey) => NumberAt(recordKey, recordKey.Length - Digits);

    /// <summary>The record name in a tag entry's key, whose first <paramref name="tagLength"/> characters are <see cref="Tagged"/>.</summary>
    public static string RecordNameIn(string tagKey, int tagLength) => tagKey[(tagLength + Digits + 1)..];

    public static string IdOf(string recordName) => Unescape(recordName[..recordName.IndexOf('/', StringComparison.Ordinal)]);

    /// <summary>Escapes UTF-16 code units, because UTF-8 would map all lone surrogates to one character.</summary>
    public static string Escape(string text)
    {
        var escaped = new StringBuilder(text?.Length ?? throw new ArgumentNullException(nameof(text), "A tag or persistence id is null."));
        foreach (var unit in text)
        {
            _ = char.IsAsciiLetterOrDigit(unit) || unit is '-' or '_' or '.'
                ? escaped.Append(unit)
                : escaped.Append(CultureInfo.InvariantCulture, $"%{(int)unit:x4}");
        }

        return escaped.ToString();
    }

    public static string Unescape(string escaped)
    {
        var text = new StringBuilder(escaped.Length);
        for (var index = 0; index < escaped.Length; index += escaped[index] == '%' ? 5 : 1)
        {
            text.Append(escaped[index] == '%'
                ? (char)ushort.Parse(escaped.AsSpan(index + 1, 4), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture)
                : escaped[index]);
        }

        return text.ToString();
    }

    public string Id(string id) => Ids + Escape(id);

    public string Head(string id) => Heads + Escape(id);

    /// <summary>Ids share fences by their FNV-1a hash, so that an actor that never persists leaves no key of its own.</summary>
    public string Fence(string id) => string.Create(CultureInfo.InvariantCulture, $"{Root}fences/{Hash(id) % Fences:x3}");

    /// <summary>The prefix of the purge markers of the ids that share a fence.</summary>
    public string PurgeMarkers(string id) => string.Create(CultureInfo.InvariantCulture, $"{Root}purges/{Hash(id) % Fences:x3}/");

    public string PurgeMarker(string id) => PurgeMarkers(id) + Number(Hash(id));

    public string Records(string id) => $"{Root}events/{Escape(id)}/";

    public string Record(string name) => $"{Root}events/{name}";

    public string Tagged(string tag) => $"{Root}tags/{Escape(tag)}/";

    public string TagEntry(string tag, long bucket, string recordName) => $"{Tagged(tag)}{Number(bucket)}/{recordName}";

    public string Snapshots(string id) => $"{AllSnapshots}{Escape(id)}/";

    /// <summary>The newest snapshot sorts first, because etcd reads a whole range to sort it in descending order.</summary>
    public string Snapshot(string id, long sequenceNr) => Snapshots(id) + Number(long.MaxValue - sequenceNr);

    /// <summary>The prefix of the chunks of an upload, whose name is an escaped id, a slash and a GUID.</summary>
    public string Chunks(string upload) => $"{Root}chunks/{upload}/";

    private static uint Hash(string id)
    {
        var hash = 2166136261;
        foreach (var unit in id)
        {
            hash = unchecked((hash ^ unit) * 16777619);
        }

        return hash;
    }
}
