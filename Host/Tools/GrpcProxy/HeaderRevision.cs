using ActorEtcd.Wire;

namespace ActorEtcd.Host.Tools.GrpcProxy;

/// <summary>Reads the header revision of an encoded response without decoding the rest.</summary>
internal static class HeaderRevision
{
    private const int HeaderField = 1;
    private const int RevisionField = 3;

    /// <summary>The revision; 0 when there is none.</summary>
    public static long Of(byte[] response)
    {
        try
        {
            var reader = new ProtoReader(response);
            var hasHeader = reader.Next() && reader.Field == HeaderField;
            return hasHeader ? new ProtoFields(reader.Bytes()).Int64(RevisionField) : 0;
        }
        catch (MalformedMessageException)
        {
            // Forward a malformed response unchanged; the client will report it.
            return 0;
        }
    }
}
