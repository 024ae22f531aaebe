using System.Buffers;
using System.Text;
using ActorEtcd.Persistence.Journal;
using ActorEtcd.Wire;

namespace ActorEtcd.Specs.Host.Fuzzing;

/// <summary>Random changes to inputs: to the order of parts, to protobuf fields at any depth, and to bytes.</summary>
internal sealed class Mutator(Random random)
{
    private const int PartsMax = 64;
    private const int PartBytesMax = 16 * 1024;

    private static readonly ulong[] Numbers =
        [0, 1, 2, 0x7F, 0x80, 0xFF, 0x4000, 0xFFFF, 1 << 24, 1 << 30, int.MaxValue, 1U << 31, uint.MaxValue, 1UL << 32, long.MaxValue, 1UL << 63, ulong.MaxValue];

    private static readonly byte[][] Words = [.. new[]
    {
        "null", "null,", "true", "{}", "[]", "\"\"", "{", "}", "[", "]", ",", ":", "\"", "\\", "\\u0000", "\\ud800", "\U0001F600", "-", ".", "e-", "e9", "=", " ", "\n", "\r\n", "/", "/..",
    }.Select(Encoding.UTF8.GetBytes)];

    public FuzzInput Mutate(FuzzInput input, FuzzInput donor)
    {
        List<byte[]> parts = [.. input.Parts];
        do
        {
            int at = random.Next(parts.Count);
            switch (random.Next(12))
            {
                case 0 when parts.Count > 1: parts.RemoveAt(at); break;
                case 1 when parts.Count < PartsMax: parts.Insert(at, Pick(parts)); break;
                case 2 when parts.Count < PartsMax: parts.Insert(at, Pick(donor.Parts)); break;
                default:
                    byte[] changed = random.Next(2) == 0 ? MutateField(parts[at], Pick(donor.Parts)) : MutateBytes(parts[at], Pick(donor.Parts));
                    parts[at] = changed.Length <= PartBytesMax ? changed : parts[at];
                    break;
            }
        }
        while (random.Next(2) == 0);
        return input with { Parts = [.. parts] };
    }

    public byte[] MutateBytes(byte[] bytes, byte[] donor)
    {
        int at = random.Next(bytes.Length + 1);
        int end = Math.Min(bytes.Length, at + 1 + random.Next(1 << random.Next(6)));
        byte[] Put(byte[] inserted, int replaced) => [.. bytes.AsSpan(0, at), .. inserted, .. bytes.AsSpan(Math.Min(bytes.Length, at + replaced))];
        byte old = at < bytes.Length ? bytes[at] : (byte)0;
        byte[] number = BitConverter.GetBytes(Pick(Numbers))[..(1 << random.Next(4))];
        return random.Next(12) switch
        {
            0 or 1 => Put([(byte)(old ^ (1 << random.Next(8)))], 1),
            2 => Put([(byte)(old + random.Next(-4, 5))], 1),
            3 => Put([(byte)random.Next(256)], random.Next(2)),
            4 => Put(number, number.Length),
            5 => Put([.. Enumerable.Reverse(number)], number.Length),
            6 => Put([], end - at),
            7 => bytes[..at],
            8 => Put([.. Enumerable.Repeat(bytes[at..end], 1 << random.Next(7)).SelectMany(static copy => copy)], 0),
            9 => Put([.. donor.Skip(random.Next(donor.Length + 1)).Take(random.Next(32))], random.Next(2) * (end - at)),
            10 => Put(new byte[end - at], end - at),
            _ => Put(Pick(Words), random.Next(2) * (end - at)),
        };
    }

    public T Pick<T>(IReadOnlyList<T> items) => items[random.Next(items.Count)];

    private static byte[] EncodeVarint(ulong value)
    {
        var output = new ArrayBufferWriter<byte>();
        WalVarint.Write(output, value);
        return output.WrittenSpan.ToArray();
    }

    /// <summary>The leading varint and length-delimited fields.</summary>
    private static List<(Range Place, ulong Tag, byte[]? Content)> FieldsOf(byte[] bytes)
    {
        List<(Range, ulong, byte[]?)> fields = [];
        ReadOnlySpan<byte> rest = bytes;
        for (int start = 0; Varint.TryRead(ref rest, out ulong tag); start = bytes.Length - rest.Length)
        {
            bool isNested = (tag & 7) == 2;
            if ((tag & 7) is not (0 or 2) || !Varint.TryRead(ref rest, out ulong number) || (isNested && number > (ulong)rest.Length))
            {
                break;
            }

            byte[]? content = isNested ? rest[..(int)number].ToArray() : null;
            rest = rest[(content?.Length ?? 0)..];
            fields.Add((start..^rest.Length, tag, content));
        }

        return fields;
    }

    /// <summary>Changes one protobuf field and corrects the lengths around it.</summary>
    private byte[] MutateField(byte[] bytes, byte[] donor)
    {
        if (FieldsOf(bytes) is not { Count: > 0 } fields)
        {
            return MutateBytes(bytes, donor);
        }

        (Range place, ulong tag, byte[]? content) = Pick(fields);
        byte[] Field(ulong newTag, byte[]? value) => value is null
            ? [.. EncodeVarint(newTag), .. EncodeVarint(Pick(Numbers))]
            : [.. EncodeVarint(newTag), .. EncodeVarint((ulong)value.Length), .. value];
        byte[] Changed() => Field(tag, content is null ? null : random.Next(4) == 0 ? MutateBytes(content, donor) : MutateField(content, donor));
        byte[] replacement = random.Next(8) switch
        {
            0 => [],
            1 => [.. bytes[place], .. Changed()],
            2 => Field((tag & 7) | ((ulong)random.Next(1, 16) << 3), content),
            _ => Changed(),
        };
        return [.. bytes[..place.Start], .. replacement, .. bytes[place.End..]];
    }
}
