using Google.Protobuf;

namespace ActorEtcd.Host.Tools.GrpcProxy;

/// <summary>Reads the header revision of an encoded response without decoding the rest.</summary>
internal static class HeaderRevision
{
    private const uint HeaderTag = 10;
    private const uint RevisionTag = 24;

    /// <summary>The revision; 0 when there is none.</summary>
    public static long Of(byte[] response)
    {
        try
        {
            var input = new CodedInputStream(response);
            if (input.ReadTag() != HeaderTag)
            {
                return 0;
            }

            var length = input.ReadLength();
            var header = new CodedInputStream(response, (int)input.Position, length);
            while (header.ReadTag() is var tag and not 0)
            {
                if (tag == RevisionTag)
                {
                    return header.ReadInt64();
                }

                header.SkipLastField();
            }
        }
        catch (Exception malformed) when (malformed is InvalidProtocolBufferException or ArgumentException)
        {
            // Forward a malformed response unchanged; the client will report it.
        }

        return 0;
    }
}
