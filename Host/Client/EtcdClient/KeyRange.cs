using ActorEtcd.Host.Client.Text;
using Google.Protobuf;

namespace ActorEtcd.Host.Client.EtcdClient;

/// <summary>Builds the key ranges of requests.</summary>
internal static class KeyRange
{
    /// <summary>As a key, the lowest possible one. As a range end, no upper bound.</summary>
    public static readonly ByteString Zero = ByteString.CopyFrom(0);

    /// <summary>The range end that covers all keys with <paramref name="prefix"/>.</summary>
    public static ByteString PrefixEnd(ByteString prefix)
    {
        byte[] end = prefix.ToByteArray();
        for (int i = end.Length - 1; i >= 0; i--)
        {
            if (end[i] < 0xff)
            {
                end[i]++;
                return ByteString.CopyFrom(end, 0, i + 1);
            }
        }

        return Zero;
    }

    /// <summary>The key and range end for a single key, a prefix, or all keys from a key on.</summary>
    public static (ByteString Key, ByteString End) Of(string text, bool isPrefix, bool isFrom)
    {
        var key = LosslessUtf8.ToByteString(text);
        if (!isPrefix && !isFrom)
        {
            return (key, ByteString.Empty);
        }

        return key.IsEmpty ? (Zero, Zero) : (key, isPrefix ? PrefixEnd(key) : Zero);
    }
}
