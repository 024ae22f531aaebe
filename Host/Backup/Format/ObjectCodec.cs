using System.Buffers;
using System.Buffers.Binary;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;

namespace ActorEtcd.Host.Backup.Format;

/// <summary>
/// The envelope of every object: magic (4 bytes), format version (1), whether it is encrypted (1), content length (4); if encrypted, key
/// id (8), salt (24) and AES-GCM tag (16); a Zstandard frame; CRC-32C (4). The checksum and the tag also cover the object's name, so an
/// object is valid under no other.
/// </summary>
internal static class ObjectCodec
{
    public const byte Version = 1;

    private const int VersionOffset = 4;
    private const int EncryptedOffset = 5;
    private const int LengthOffset = 6;
    private const int KeyIdOffset = 10;
    private const int SaltOffset = 18;
    private const int TagOffset = 42;
    private const int TagBytes = 16;
    private const int CrcBytes = 4;
    private const int Quality = 1;

    /// <summary>Zstandard's own choice for that quality: 512 KiB.</summary>
    private const int WindowLog2 = 19;

    private static ReadOnlySpan<byte> Magic => "AEBK"u8;

    /// <summary>Constant, because each object has a key of its own.</summary>
    private static ReadOnlySpan<byte> Nonce => [0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0];

    public static byte[] Encode(string name, ReadOnlySpan<byte> content, BackupKey? key)
    {
        var bodyOffset = BodyOffset(key);
        var stored = Compress(content, bodyOffset);
        Magic.CopyTo(stored);
        stored[VersionOffset] = Version;
        stored[EncryptedOffset] = key is null ? (byte)0 : (byte)1;
        BinaryPrimitives.WriteInt32LittleEndian(stored.AsSpan(LengthOffset), content.Length);
        if (key is not null)
        {
            BinaryPrimitives.WriteUInt64LittleEndian(stored.AsSpan(KeyIdOffset), key.Id);
            RandomNumberGenerator.Fill(stored.AsSpan(SaltOffset..TagOffset));
            using var cipher = key.CipherFor(stored.AsSpan(SaltOffset..TagOffset), TagBytes);
            var body = stored.AsSpan(bodyOffset..^CrcBytes);
            cipher.Encrypt(Nonce, body, body, stored.AsSpan(TagOffset, TagBytes), AssociatedData(name, stored));
        }

        BinaryPrimitives.WriteUInt32LittleEndian(stored.AsSpan(^CrcBytes), CrcOf(name, stored));
        return stored;
    }

    /// <param name="stored">Is decrypted in place.</param>
    /// <exception cref="BackupBrokenException">The object is corrupt.</exception>
    /// <exception cref="BackupUnreadableException">It needs another key or a newer release.</exception>
    public static byte[] Decode(string name, byte[] stored, BackupKey? key)
    {
        if (stored.Length < KeyIdOffset + CrcBytes
            || !stored.AsSpan().StartsWith(Magic)
            || BinaryPrimitives.ReadUInt32LittleEndian(stored.AsSpan(^CrcBytes)) != CrcOf(name, stored))
        {
            throw Corrupt(name, "checksum mismatch");
        }

        CheckReadable(name, stored, key);
        var body = stored.AsSpan(BodyOffset(key)..^CrcBytes);
        try
        {
            if (key is not null)
            {
                using var cipher = key.CipherFor(stored.AsSpan(SaltOffset..TagOffset), TagBytes);
                cipher.Decrypt(Nonce, body, stored.AsSpan(TagOffset, TagBytes), body, AssociatedData(name, stored));
            }

            var length = BinaryPrimitives.ReadUInt32LittleEndian(stored.AsSpan(LengthOffset));
            if (length > Array.MaxLength)
            {
                throw Corrupt(name, "invalid length");
            }

            var content = HeapLimit.NewBytes((int)length);
            return ZstandardDecoder.TryDecompress(body, content, out var written) && written == content.Length
                ? content
                : throw Corrupt(name, "the content does not decompress to its length");
        }
        catch (CryptographicException)
        {
            throw Corrupt(name, "authentication failed");
        }
    }

    private static int BodyOffset(BackupKey? key) => key is null ? KeyIdOffset : TagOffset + TagBytes;

    private static byte[] Compress(ReadOnlySpan<byte> content, int bodyOffset)
    {
        var lengthMax = checked((int)ZstandardEncoder.GetMaxCompressedLength(content.Length));
        var scratch = ArrayPool<byte>.Shared.Rent(lengthMax);
        if (!ZstandardEncoder.TryCompress(content, scratch, out var length, Quality, WindowLog2))
        {
            // The buffer is large enough for any content.
            throw new InsufficientMemoryException("there is no memory to compress an object of the backup");
        }

        var stored = HeapLimit.NewBytes(bodyOffset + length + CrcBytes);
        scratch.AsSpan(0, length).CopyTo(stored.AsSpan(bodyOffset));
        ArrayPool<byte>.Shared.Return(scratch);
        return stored;
    }

    private static void CheckReadable(string name, byte[] stored, BackupKey? key)
    {
        if (stored[VersionOffset] != Version)
        {
            throw new BackupUnreadableException($"{name} has backup format {stored[VersionOffset]}, and this release reads {Version}; use a newer release");
        }

        if ((stored[EncryptedOffset] != 0) != (key is not null))
        {
            throw new BackupKeyException(key is null
                ? $"{name} is encrypted; give its key with --backup-key-file"
                : $"{name} is not encrypted, but a key file was given; omit --backup-key-file");
        }

        if (stored.Length < BodyOffset(key) + CrcBytes)
        {
            throw Corrupt(name, "truncated");
        }

        if (key is not null && BinaryPrimitives.ReadUInt64LittleEndian(stored.AsSpan(KeyIdOffset)) != key.Id)
        {
            throw new BackupKeyException($"{name} is encrypted with another key; give that one with --backup-key-file");
        }
    }

    private static byte[] AssociatedData(string name, byte[] stored) => [.. stored.AsSpan(0, TagOffset), .. Encoding.UTF8.GetBytes(name)];

    private static uint CrcOf(string name, byte[] stored) => Crc32C.Append(Crc32C.Compute(Encoding.UTF8.GetBytes(name)), stored.AsSpan(..^CrcBytes));

    private static BackupBrokenException Corrupt(string name, string reason) => new(BackupProblem.Corrupt(name, reason));
}
