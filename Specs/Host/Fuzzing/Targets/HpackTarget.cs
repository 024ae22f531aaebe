using System.Reflection;
using System.Text;
using ActorEtcd.Host.Client.Http2;
using Xunit;

namespace ActorEtcd.Specs.Host.Fuzzing.Targets;

/// <summary>
/// The HPACK decoder over the blocks of one connection, against a plain model of RFC 7541 that uses .NET's own Huffman decoder.
/// A part is a header block.
/// </summary>
internal sealed class HpackTarget : FuzzTarget
{
    private static readonly HuffmanDecode Huffman = typeof(HttpClient).Assembly.GetType("System.Net.Http.HPack.Huffman")!
        .GetMethod("Decode", BindingFlags.Public | BindingFlags.Static)!.CreateDelegate<HuffmanDecode>();

    private delegate int HuffmanDecode(ReadOnlySpan<byte> source, ref byte[] target);

    public override int ShortRunInputs => 2000;

    public static byte[] Literal(byte first, string name, string value)
        => [first, (byte)name.Length, .. Encoding.ASCII.GetBytes(name), (byte)value.Length, .. Encoding.ASCII.GetBytes(value)];

    public override IEnumerable<FuzzInput> Seeds(Random random)
    {
        byte[] huffman = [0x58, 0x85, .. Convert.FromHexString("aec3771a4b")];
        byte[] large = Literal(0x40, "large", new string('v', 120));
        yield return new("table", [0x82, .. Literal(0x40, "a", "b"), .. huffman], [0xBE, 0xBF, .. Literal(0x10, "secret", "s"), 0x0F, 0x2F, 1, 0x31]);
        yield return new("eviction", [0x3F, 0xE1, 0x01, .. large, .. huffman], [.. large, 0xBE, 0xBF], [0x20, 0x3F, 0xE1, 0x1F, .. huffman, 0xBE]);
        yield return new("full ring", Concat(Enumerable.Repeat(Literal(0x40, string.Empty, string.Empty), 130)), [0xFF, 0x3E, .. huffman, 0xFF, 0x3D]);
    }

    public override byte[] Assemble(FuzzInput input) => Concat(input.Parts.Select(static byte[] (part) => [(byte)(part.Length >> 8), (byte)part.Length, .. part]));

    public override bool Check(string kind, byte[] bytes)
    {
        var decoder = new HpackDecoder();
        var model = new Model();
        for (int at = 0; at + 2 <= bytes.Length;)
        {
            byte[] block = bytes[(at + 2)..Math.Min(bytes.Length, at + 2 + (bytes[at] << 8) + bytes[at + 1])];
            at += 2 + block.Length;
            Fields? expected = Try<Fields, InvalidDataException>(() => model.Decode(new Queue<byte>(block)));
            Fields? actual = Try<Fields, Http2Exception>(() =>
            {
                var fields = new Fields();
                decoder.Decode(block, fields);
                return fields;
            });
            Assert.True(expected is null ? actual is null : actual is not null && expected.SequenceEqual(actual), "the model has another verdict or other fields");
            if (actual is null)
            {
                return false;
            }
        }

        return true;
    }

    private static (string Name, string Value) TextOf(HeaderField field) => (Encoding.Latin1.GetString(field.Name), Encoding.Latin1.GetString(field.Value));

    private sealed class Fields : List<(string Name, string Value)>, IHeaderReceiver
    {
        public void OnHeader(HeaderField field) => Add(TextOf(field));
    }

    private sealed class Model
    {
        private readonly Fields _table = [];
        private int _sizeMax = 4096;

        public Fields Decode(Queue<byte> block)
        {
            Fields fields = [];
            while (block.TryPeek(out byte first))
            {
                if (first >= 0x80)
                {
                    fields.Add(At(Integer(block, 0x7F)));
                }
                else if (first is >= 0x20 and < 0x40)
                {
                    _sizeMax = Integer(block, 0x1F) is <= 4096 and var size && fields.Count == 0 ? size : throw new InvalidDataException();
                }
                else
                {
                    int index = Integer(block, first >= 0x40 ? 0x3F : 0x0F);
                    fields.Add((index == 0 ? Text(block) : At(index).Name, Text(block)));
                    _table.InsertRange(0, first >= 0x40 ? [fields[^1]] : []);
                }

                while (_table.Sum(static field => field.Name.Length + field.Value.Length + 32) > _sizeMax)
                {
                    _table.RemoveAt(_table.Count - 1);
                }
            }

            return fields;
        }

        private static byte Next(Queue<byte> block) => block.TryDequeue(out byte next) ? next : throw new InvalidDataException();

        // The RFC leaves the limit to the implementation: ours is four bytes after the prefix.
        private static int Integer(Queue<byte> block, int mask)
        {
            int value = Next(block) & mask;
            for (int shift = 0, next = value == mask ? 0x80 : 0; next >= 0x80; shift += 7)
            {
                next = shift < 28 ? Next(block) : throw new InvalidDataException();
                value += (next & 0x7F) << shift;
            }

            return value;
        }

        private static string Text(Queue<byte> block)
        {
            bool isHuffman = block.TryPeek(out byte first) && first >= 0x80;
            int length = Integer(block, 0x7F);
            byte[] bytes = length <= block.Count ? [.. Enumerable.Range(0, length).Select(_ => Next(block))] : throw new InvalidDataException();
            if (!isHuffman || length == 0)
            {
                return Encoding.Latin1.GetString(bytes);
            }

            byte[] decoded = new byte[2 * length];
            return Try<string, Exception>(() => Encoding.Latin1.GetString(decoded, 0, Huffman(bytes, ref decoded))) ?? throw new InvalidDataException();
        }

        private (string Name, string Value) At(int index) => index switch
        {
            >= 1 and <= 61 => TextOf(HpackStaticTable.Fields[index - 1]),
            > 61 when index - 62 < _table.Count => _table[index - 62],
            _ => throw new InvalidDataException(),
        };
    }
}
