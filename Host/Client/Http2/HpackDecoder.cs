namespace ActorEtcd.Host.Client.Http2;

/// <summary>
/// An HPACK decoder. It must see every header block, even those of closed streams, because each may change the dynamic table.
/// </summary>
internal sealed class HpackDecoder
{
    /// <summary>The default table size, which we do not change.</summary>
    private const int TableSizeLimit = 4096;

    // A ring: the newest entry is at _newest, older ones follow upwards.
    private readonly HeaderField[] _ring = new HeaderField[TableSizeLimit / 32];
    private int _newest;
    private int _count;
    private int _size;
    private int _sizeMax = TableSizeLimit;

    /// <summary>Changes whenever the dynamic table does, which invalidates cached blocks.</summary>
    public int Version { get; private set; }

    /// <summary>Hands each field to <paramref name="receiver"/>, if any. Throws when the block is malformed.</summary>
    public void Decode(ReadOnlySpan<byte> block, IHeaderReceiver? receiver)
    {
        bool hasField = false;
        while (!block.IsEmpty)
        {
            byte first = block[0];
            bool isSizeUpdate = (first & 0xE0) == 0x20;
            hasField |= !isSizeUpdate;
            if ((first & 0x80) != 0)
            {
                HeaderField field = FieldAt(ReadInteger(ref block, prefixBits: 7));
                receiver?.OnHeader(field);
            }
            else if ((first & 0xC0) == 0x40)
            {
                HeaderField field = ReadLiteral(ref block, prefixBits: 6);
                Insert(field);
                receiver?.OnHeader(field);
            }
            else if (isSizeUpdate)
            {
                if (hasField)
                {
                    throw Malformed("table size update after a field");
                }

                int size = ReadInteger(ref block, prefixBits: 5);
                if (size > TableSizeLimit)
                {
                    throw Malformed($"table size {size} exceeds {TableSizeLimit}");
                }

                _sizeMax = size;
                Version++;
                Evict(needed: 0);
            }
            else
            {
                HeaderField field = ReadLiteral(ref block, prefixBits: 4);
                receiver?.OnHeader(field);
            }
        }
    }

    private static Http2Exception Malformed(string what)
    {
        return new Http2Exception(Frames.ErrorCompression, "malformed header block: " + what);
    }

    private static int ReadInteger(ref ReadOnlySpan<byte> block, int prefixBits)
    {
        int mask = (1 << prefixBits) - 1;
        int value = block[0] & mask;
        block = block[1..];
        if (value < mask)
        {
            return value;
        }

        for (int shift = 0; shift <= 21; shift += 7)
        {
            if (block.IsEmpty)
            {
                break;
            }

            byte octet = block[0];
            block = block[1..];
            value += (octet & 0x7F) << shift;
            if ((octet & 0x80) == 0)
            {
                return value;
            }
        }

        throw Malformed("integer is cut off or too large");
    }

    private static byte[] ReadString(ref ReadOnlySpan<byte> block)
    {
        if (block.IsEmpty)
        {
            throw Malformed("string is missing");
        }

        bool huffman = (block[0] & 0x80) != 0;
        int length = ReadInteger(ref block, prefixBits: 7);
        if (length > block.Length)
        {
            throw Malformed($"string of {length} bytes in {block.Length}");
        }

        ReadOnlySpan<byte> bytes = block[..length];
        block = block[length..];
        return huffman ? HpackHuffman.Decode(bytes) ?? throw Malformed("Huffman padding") : bytes.ToArray();
    }

    private HeaderField ReadLiteral(ref ReadOnlySpan<byte> block, int prefixBits)
    {
        int index = ReadInteger(ref block, prefixBits);
        byte[] name = index == 0 ? ReadString(ref block) : FieldAt(index).Name;
        return new HeaderField(name, ReadString(ref block));
    }

    private HeaderField FieldAt(int index)
    {
        if (index >= 1 && index <= HpackStaticTable.Count)
        {
            return HpackStaticTable.Fields[index - 1];
        }

        int age = index - HpackStaticTable.Count - 1;
        if (age < 0 || age >= _count)
        {
            throw Malformed($"index {index} with {_count} dynamic entries");
        }

        return _ring[(_newest + age) % _ring.Length];
    }

    private void Insert(HeaderField field)
    {
        Version++;
        Evict(needed: field.TableSize);
        if (field.TableSize > _sizeMax)
        {
            return;
        }

        _newest = (_newest + _ring.Length - 1) % _ring.Length;
        _ring[_newest] = field;
        _count++;
        _size += field.TableSize;
    }

    private void Evict(int needed)
    {
        while (_count > 0 && _size + needed > _sizeMax)
        {
            _count--;
            int oldest = (_newest + _count) % _ring.Length;
            _size -= _ring[oldest].TableSize;
            _ring[oldest] = null!;
        }
    }
}
