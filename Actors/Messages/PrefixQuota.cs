namespace ActorEtcd.Messages;

/// <summary>The limits of the keys that begin with a prefix. 0 means no limit.</summary>
/// <param name="BytesMax">Of the current keys, as <see cref="SizeOf"/> counts them.</param>
/// <param name="RateMax">Requests with a put, per second and member.</param>
internal sealed record PrefixQuota(Bytes Prefix, long BytesMax = 0, long KeysMax = 0, long RateMax = 0)
{
    // These constants decide log entries, so changing one needs a new feature level.
    public const int CountMax = 4096;
    public const int PrefixBytesMax = 256;

    /// <summary>Stands for a record's header. The real one grows with the revision, which would make an update of equal size grow.</summary>
    private const int KeyOverheadBytes = 64;

    public bool IsValid => Prefix.Length is > 0 and <= PrefixBytesMax && BytesMax >= 0 && KeysMax >= 0 && RateMax >= 0;

    public static long SizeOf(int keyLength, int valueLength) => (long)keyLength + valueLength + KeyOverheadBytes;

    /// <summary>Only for a client that may write a key under the prefix. It must not state the use, which may include the keys of others.</summary>
    public EtcdException Refusal(EtcdError error, FormattableString limit)
    {
        var prefix = string.Concat(Prefix.ToArray().Select(static code => (char)code is >= ' ' and <= '~' and not ('"' or '\\') ? $"{(char)code}" : $"\\x{code:x2}"));
        return EtcdException.WithReason(error, $"prefix \"{prefix}\" is limited to {FormattableString.Invariant(limit)}");
    }
}
