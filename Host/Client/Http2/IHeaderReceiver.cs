namespace ActorEtcd.Host.Client.Http2;

/// <summary>Receives the fields of a header block, in order.</summary>
internal interface IHeaderReceiver
{
    void OnHeader(HeaderField field);
}
