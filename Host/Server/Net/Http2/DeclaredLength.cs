namespace ActorEtcd.Host.Server.Net.Http2;

/// <summary>Compares a request's DATA frames with its content-length (RFC 9113, section 8.1.1). Used only by the connection's reader.</summary>
internal sealed class DeclaredLength(long length)
{
    private long _left = length;

    /// <summary>Counts received bytes; false if the body is longer or shorter than declared.</summary>
    public bool Allows(int bytes, bool isLast)
    {
        _left -= bytes;
        return isLast ? _left == 0 : _left >= 0;
    }
}
