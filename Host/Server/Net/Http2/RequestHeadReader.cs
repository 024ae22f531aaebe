using System.Runtime.InteropServices;
using ActorEtcd.Host.Client.Http2;

namespace ActorEtcd.Host.Server.Net.Http2;

/// <summary>Reads the header blocks that a client sends on one connection.</summary>
internal sealed class RequestHeadReader : IHeaderReceiver
{
    /// <summary>The limit on a block's decoded fields, counted as for SETTINGS_MAX_HEADER_LIST_SIZE.</summary>
    public const int FieldBytesMax = 64 * 1024;

    /// <summary>The limit on the number of fields in a block, which also bounds the searches in <see cref="HeaderList"/>.</summary>
    public const int FieldsMax = 128;

    private const int KnownMax = 4;
    private const int KnownBytesMax = 8 * 1024;

    private readonly HpackDecoder _decoder = new();
    private readonly List<HeaderField> _fields = [];
    private readonly List<Known> _known = [];
    private int _oldest;
    private long _bytes;

    /// <summary>Whether the block that was last refused exceeded a limit.</summary>
    public bool IsTooLarge { get; private set; }

    /// <summary>Decodes a request's header block; null if the request is malformed or too large.</summary>
    public RequestHead? Read(ReadOnlySpan<byte> block)
    {
        int version = _decoder.Version;
        foreach (Known known in _known)
        {
            if (known.Version == version && block.SequenceEqual(known.Block))
            {
                return known.Head;
            }
        }

        Decode(block);
        RequestHead? head = IsTooLarge ? null : RequestHead.Of(CollectionsMarshal.AsSpan(_fields));
        _fields.Clear();
        if (head is not null && _decoder.Version == version && _bytes <= KnownBytesMax)
        {
            Remember(new Known(block.ToArray(), version, head));
        }

        return head;
    }

    /// <summary>Decodes and discards a block of trailers, which no handler uses.</summary>
    /// <returns>Whether the trailers are valid.</returns>
    public bool ReadTrailers(ReadOnlySpan<byte> block)
    {
        Decode(block);
        bool isValid = !IsTooLarge && _fields.TrueForAll(static field => field.IsAllowed && !field.IsRequestPseudoHeader);
        _fields.Clear();
        return isValid;
    }

    public void OnHeader(HeaderField field)
    {
        // A few bytes can name a large field again and again.
        _bytes += field.TableSize;
        IsTooLarge |= _bytes > FieldBytesMax || _fields.Count == FieldsMax;
        if (!IsTooLarge)
        {
            _fields.Add(field);
        }
    }

    // A block beyond the limits is decoded to its end too, to keep the dynamic table in sync.
    private void Decode(ReadOnlySpan<byte> block)
    {
        _bytes = 0;
        IsTooLarge = false;
        _decoder.Decode(block, this);
    }

    private void Remember(Known known)
    {
        if (_known.Count < KnownMax)
        {
            _known.Add(known);
            return;
        }

        _known[_oldest] = known;
        _oldest = (_oldest + 1) % KnownMax;
    }

    /// <summary>A cached block that does not change the dynamic table, valid while the table version is the same.</summary>
    private sealed record Known(byte[] Block, int Version, RequestHead Head);
}
