using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using ActorEtcd.Host.Backup.Targets;

namespace ActorEtcd.Host.Backup.Format;

/// <summary>The secret of an encrypted archive. Everything that is used or stored is derived from it with HKDF-SHA256.</summary>
internal sealed class BackupKey
{
    private const int SecretBytesMin = 32;
    private const int SecretBytesMax = 64 * 1024;

    private readonly byte[] _root;
    private readonly byte[] _naming;

    public BackupKey(ReadOnlySpan<byte> secret)
    {
        _root = new byte[SHA256.HashSizeInBytes];
        HKDF.Extract(HashAlgorithmName.SHA256, secret, "ActorEtcd backup"u8, _root);
        _naming = Derive("name"u8);
        Id = BinaryPrimitives.ReadUInt64LittleEndian(Derive("id"u8));
    }

    /// <summary>Tells a wrong key from a corrupt object, and reveals nothing about the secret.</summary>
    public ulong Id { get; }

    /// <summary>Where to read the key again; null for a pipe.</summary>
    public string? FilePath { get; private init; }

    /// <summary>Reads a key file. White space around a text is ignored, because editors and secret stores change it.</summary>
    /// <exception cref="BackupException">The file is unreadable or no key.</exception>
    public static BackupKey Load(string path)
    {
        Span<byte> content = stackalloc byte[SecretBytesMax + 1];
        try
        {
            // Whoever replaces the key must not find the file locked.
            using var file = File.Open(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
            var secret = content[..file.ReadAtLeast(content, content.Length, throwOnEndOfStream: false)];
            secret = Ascii.IsValid(secret) ? secret[Ascii.Trim(secret)] : secret;
            return secret.Length is >= SecretBytesMin and <= SecretBytesMax
                ? new BackupKey(secret) { FilePath = file.CanSeek ? file.Name : null }
                : throw new BackupException(
                    $"the backup key file {path} must have {SecretBytesMin} to {SecretBytesMax} bytes; create one with 'openssl rand -hex 32'");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new BackupException($"cannot read the backup key file {path}: {failure.Message}", failure);
        }
        finally
        {
            CryptographicOperations.ZeroMemory(content);
        }
    }

    /// <summary>The cipher of one object. Its key is used once, so there is no limit on the number of objects.</summary>
    public AesGcm CipherFor(ReadOnlySpan<byte> salt, int tagBytes) => new(Derive([.. "object"u8, .. salt]), tagBytes);

    /// <summary>A content hash that does not let a reader of object names confirm a guess of the content.</summary>
    public byte[] Hash(ReadOnlySpan<byte> content) => HMACSHA256.HashData(_naming, content);

    private byte[] Derive(ReadOnlySpan<byte> purpose)
    {
        var derived = new byte[SHA256.HashSizeInBytes];
        HKDF.Expand(HashAlgorithmName.SHA256, _root, derived, purpose);
        return derived;
    }
}
