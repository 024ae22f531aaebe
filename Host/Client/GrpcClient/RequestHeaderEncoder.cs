using System.Buffers;
using System.Text;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.Http2;

namespace ActorEtcd.Host.Client.GrpcClient;

/// <summary>
/// Encodes request headers. What never changes on a connection goes into the server's dynamic table the first time,
/// so that a call's headers are normally a handful of index bytes, kept ready per method.
/// Invariant: nothing is ever evicted, because entries stop being added before the table is full.
/// </summary>
internal sealed class RequestHeaderEncoder
{
    private const int StaticPath = 4;
    private const int StaticAuthority = 1;
    private const int StaticContentType = 31;
    private const int StaticUserAgent = 58;
    private const int DefaultTableSize = 4096;
    private const int FieldOverhead = 32;
    private const int MetadataCountMax = 64;
    private const string TimeoutName = "grpc-timeout";

    /// <summary>The seven fields of a <see cref="Block"/>, without the values of path and authority.</summary>
    private const int FixedFieldsBytes = (7 * FieldOverhead) + 96;

    private static readonly SearchValues<char> NameCharacters = SearchValues.Create("-._0123456789abcdefghijklmnopqrstuvwxyz");

    private static readonly SearchValues<char> ControlCharacters =
        SearchValues.Create([.. Enumerable.Range(0, 128).Select(static code => (char)code).Where(static c => char.IsControl(c) && c != '\t')]);

    private readonly Dictionary<string, int> _positions = [];
    private readonly OutputBuffer _scratch = new();
    private readonly string _authority;
    private readonly bool _isSecure;
    private int _inserted;
    private int _tableSize;
    private int _tableSizeMax = DefaultTableSize;
    private bool _announceEmptyTable;

    // Counted as for SETTINGS_MAX_HEADER_LIST_SIZE. That exceeds the encoded size, so the headers always fit one frame.
    private long _listBytesMax = Frames.DefaultFrameBytesMax;

    public RequestHeaderEncoder(string authority, bool isSecure)
    {
        _authority = authority;
        _isSecure = isSecure;
    }

    /// <summary>A server that keeps a smaller table than the default gets no indexed fields at all.</summary>
    public void LimitTable(uint size)
    {
        if (size < DefaultTableSize && _tableSizeMax != 0)
        {
            _tableSizeMax = 0;
            _positions.Clear();
            _inserted++;
            _announceEmptyTable = true;
        }
    }

    public void LimitHeaderList(uint bytes) => _listBytesMax = Math.Min(bytes, Frames.DefaultFrameBytesMax);

    /// <summary>The block for a call of <paramref name="method"/> without timeout and extra headers.</summary>
    public ReadOnlyMemory<byte> Block(MethodState method)
    {
        if (_announceEmptyTable)
        {
            _announceEmptyTable = false;
            byte[] once = [0x20, .. Build(method)];
            return once;
        }

        if (method.Block == null || method.BlockVersion != _inserted)
        {
            byte[] block = Build(method);
            method.BlockVersion = _inserted;

            // The block that fills the table must not be sent again: a second one is built from the indexes.
            method.Block = Build(method);
            return block;
        }

        return method.Block;
    }

    /// <summary>
    /// Checks all headers of a call, and encodes those that follow its <see cref="Block"/>. Changes nothing but <paramref name="target"/>.
    /// </summary>
    /// <exception cref="GrpcCallException">A server might take the headers for a fault of the whole connection.</exception>
    public void EncodeLiterals(OutputBuffer target, ClientCall call, IReadOnlyList<KeyValuePair<string, string>> common)
    {
        GrpcMethod method = call.MethodState.Method;
        IReadOnlyList<KeyValuePair<string, string>> own = call.Metadata ?? [];
        long bytes = FixedFieldsBytes + _authority.Length + method.Path.Length + SizeOf(common) + SizeOf(own)
            + (call.TimeoutHeader is null ? 0 : SizeOf(TimeoutName, call.TimeoutHeader));
        if (bytes > _listBytesMax)
        {
            throw new GrpcCallException(StatusCode.ResourceExhausted, $"request headers of {bytes} bytes exceed the limit ({_listBytesMax})");
        }

        if (common.Count + own.Count > MetadataCountMax)
        {
            throw new GrpcCallException(StatusCode.ResourceExhausted, $"{common.Count + own.Count} metadata entries exceed the limit ({MetadataCountMax})");
        }

        if (!method.HasValidPath)
        {
            throw new GrpcCallException(StatusCode.InvalidArgument, "malformed method name");
        }

        if (call.TimeoutHeader is not null)
        {
            AppendLiteral(target, TimeoutName, call.TimeoutHeader);
        }

        AppendMetadata(target, common);
        AppendMetadata(target, own);
    }

    private static long SizeOf(string name, string value) => (long)name.Length + Encoding.UTF8.GetByteCount(value) + FieldOverhead;

    private static long SizeOf(IReadOnlyList<KeyValuePair<string, string>> metadata)
    {
        long bytes = 0;
        for (int i = 0; i < metadata.Count; i++)
        {
            bytes += SizeOf(metadata[i].Key, metadata[i].Value);
        }

        return bytes;
    }

    private static void AppendMetadata(OutputBuffer target, IReadOnlyList<KeyValuePair<string, string>> metadata)
    {
        for (int i = 0; i < metadata.Count; i++)
        {
            (string name, string value) = metadata[i];
            if (name.Length == 0 || name.AsSpan().ContainsAnyExcept(NameCharacters) || HeaderField.IsConnectionSpecific(name)
                || name is "te" or "host" or "content-length")
            {
                throw new GrpcCallException(StatusCode.InvalidArgument, $"invalid metadata name \"{name}\"");
            }

            if (value.AsSpan().ContainsAny(ControlCharacters))
            {
                throw new GrpcCallException(StatusCode.InvalidArgument, $"the value of metadata \"{name}\" contains a control character");
            }

            AppendLiteral(target, name, value);
        }
    }

    private static void AppendLiteral(OutputBuffer target, string name, string value)
    {
        target.Append(1)[0] = 0;
        HpackWriter.AppendString(target, Encoding.ASCII.GetBytes(name));
        HpackWriter.AppendString(target, Encoding.UTF8.GetBytes(value));
    }

    private byte[] Build(MethodState method)
    {
        _scratch.Clear();
        _scratch.Append([0x83, _isSecure ? (byte)0x87 : (byte)0x86]); // :method POST, :scheme https or http
        AppendField(StaticPath, ":path", method.Method.Path);
        AppendField(StaticAuthority, ":authority", _authority);
        AppendField(StaticContentType, "content-type", "application/grpc");
        AppendField(0, "te", "trailers");
        AppendField(StaticUserAgent, "user-agent", CallOutcomes.OwnAgent);
        return _scratch.Written.ToArray();
    }

    private void AppendField(int staticName, string name, string value)
    {
        string key = name + "\n" + value;
        if (_positions.TryGetValue(key, out int position))
        {
            int index = HpackStaticTable.Count + 1 + (_inserted - 1 - position);
            HpackWriter.AppendInteger(_scratch, flags: 0x80, prefixBits: 7, index);
            return;
        }

        int size = name.Length + value.Length + FieldOverhead;
        bool insert = _tableSize + size <= _tableSizeMax;
        if (insert)
        {
            _positions.Add(key, _inserted++);
            _tableSize += size;
        }

        HpackWriter.AppendInteger(_scratch, insert ? (byte)0x40 : (byte)0, insert ? 6 : 4, staticName);
        if (staticName == 0)
        {
            HpackWriter.AppendString(_scratch, Encoding.ASCII.GetBytes(name));
        }

        HpackWriter.AppendString(_scratch, Encoding.ASCII.GetBytes(value));
    }
}
