using System.Collections.Immutable;
using ActorEtcd.Wire;

namespace ActorEtcd.Messages;

/// <summary>The wire form of prefix quotas. Schema: <c>Specs/Schema/Protos/state.proto</c>.</summary>
internal static class QuotaCodec
{
    public const int SetField = 5101;
    public const int DeleteField = 5102;

    public static (int Field, byte[] Body) Encode(QuotaRequest request) => request switch
    {
        QuotaRequest.SetQuota set => (SetField, Encode([set.Quota])),
        QuotaRequest.DeleteQuota delete => (DeleteField, Encode([new PrefixQuota(delete.Prefix)])),
    };

    public static byte[] Encode(ImmutableArray<PrefixQuota> quotas)
    {
        var buffer = new ProtoBuffer();
        foreach (var quota in quotas)
        {
            var size = ProtoSize.Message(1, quota.Prefix.Length) + ProtoSize.Int64(2, quota.BytesMax) + ProtoSize.Int64(3, quota.KeysMax) + ProtoSize.Int64(4, quota.RateMax);
            buffer.AddMessage(1, size, quota, Write);
        }

        return buffer.Take();
    }

    /// <exception cref="MalformedMessageException">The bytes are not one valid quota.</exception>
    public static QuotaRequest Decode(int field, ReadOnlyMemory<byte> bytes)
        => Decode(bytes) is not [var quota] ? throw new MalformedMessageException("a quota command needs exactly one quota")
            : field == SetField ? new QuotaRequest.SetQuota(quota)
            : new QuotaRequest.DeleteQuota(quota.Prefix);

    /// <exception cref="MalformedMessageException">The bytes are not a valid list.</exception>
    public static ImmutableArray<PrefixQuota> Decode(ReadOnlyMemory<byte> bytes)
    {
        var quotas = ImmutableArray.CreateBuilder<PrefixQuota>();
        var reader = new ProtoReader(bytes);
        while (reader.Next())
        {
            if (reader.Field != 1)
            {
                reader.Skip();
                continue;
            }

            var quota = Read(reader.Bytes());
            var fits = quota.IsValid && quotas.Count < PrefixQuota.CountMax && (quotas.Count == 0 || quotas[^1].Prefix < quota.Prefix);
            quotas.Add(fits ? quota : throw new MalformedMessageException($"quota {quotas.Count + 1} is invalid or out of order"));
        }

        return quotas.DrainToImmutable();
    }

    private static void Write(ref ProtoWriter writer, PrefixQuota quota)
    {
        writer.MessageHeader(1, quota.Prefix.Length);
        writer.Raw(quota.Prefix.Span);
        writer.Int64(2, quota.BytesMax);
        writer.Int64(3, quota.KeysMax);
        writer.Int64(4, quota.RateMax);
    }

    private static PrefixQuota Read(ReadOnlyMemory<byte> message)
    {
        var reader = new ProtoReader(message);
        byte[] prefix = [];
        long bytes = 0, keys = 0, rate = 0;
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case 1: prefix = reader.Bytes().ToArray(); break;
                case 2: bytes = reader.Int64(); break;
                case 3: keys = reader.Int64(); break;
                case 4: rate = reader.Int64(); break;
                default: reader.Skip(); break;
            }
        }

        return new PrefixQuota(prefix, bytes, keys, rate);
    }
}
