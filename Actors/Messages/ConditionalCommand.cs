using ActorEtcd.Wire;

namespace ActorEtcd.Messages;

/// <summary>
/// A proposal that holds only if users and roles have not changed since an index. To every release it is an
/// <see cref="AuthRequest.Status"/>, which changes nothing, with the command in an unknown field. Only the leader
/// unwraps it, before it appends. So members apply equal entries, and an older leader errs on the safe side.
/// </summary>
internal static class ConditionalCommand
{
    private const int IndexField = 98;
    private const int CommandField = 99;

    /// <summary>The tag of <see cref="IndexField"/>. Any other command begins with its header.</summary>
    private static ReadOnlySpan<byte> IndexTag => [0x90, 0x06];

    public static byte[] Wrap(ReadOnlyMemory<byte> command, long index)
    {
        var status = CommandCodec.Encode(
            CommandCodec.RequestIdOf(command), new AuthRequest.Status(), CommandCodec.RequesterOf(command));
        var size = ProtoSize.Int64(IndexField, index) + ProtoSize.Message(CommandField, command.Length);
        var payload = new byte[size + status.Length];
        var writer = new ProtoWriter(payload);
        writer.Int64(IndexField, index);
        writer.Message(CommandField, command.Span);
        writer.Raw(status);
        return payload;
    }

    /// <summary>What the leader appends for any proposed command.</summary>
    /// <param name="index">The index of the new entry.</param>
    /// <param name="usersChangedAt">No entry after this index changes users or roles. It is kept true.</param>
    public static ReadOnlyMemory<byte> Resolve(ReadOnlyMemory<byte> payload, long index, ref long usersChangedAt)
    {
        try
        {
            if (payload.Span.StartsWith(IndexTag))
            {
                var reader = new ProtoReader(payload);
                if (!reader.Next() || reader.Int64() < usersChangedAt || !reader.Next())
                {
                    return payload;
                }

                payload = reader.Bytes();
            }

            usersChangedAt = KeepsUsers(payload) ? usersChangedAt : index;
        }
        catch (MalformedMessageException)
        {
            usersChangedAt = index;
        }

        return payload;
    }

    // Only frequent commands are listed. Any other costs the conditional commands in flight a second attempt.
    private static bool KeepsUsers(ReadOnlyMemory<byte> payload)
    {
        var reader = new ProtoReader(payload);
        if (!payload.Span.StartsWith(CommandCodec.HeaderTag) || !reader.Next())
        {
            return false;
        }

        reader.Skip();
        return reader.Next() && reader.Field switch
        {
            V2RequestCodec.Field => KeepsUsers(V2RequestCodec.Read(reader.Bytes())),

            // Keys, leases and compaction; a login. An alarm (10) changes what the member may admit.
            (>= 3 and <= 9) or 11 or 1012 => true,
            _ => false,
        };
    }

    private static bool KeepsUsers(V2Request v2) => v2.Method == V2Request.Sync || V2Path.IsOfClients(v2.Path);
}
