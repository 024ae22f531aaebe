namespace ActorEtcd.Host.Tools.Ctl.V2;

/// <summary>A v2 HTTP response: status, body and the X-Etcd-Index header.</summary>
internal sealed record V2Response(int Status, string Body, string Index)
{
    public bool IsSuccess => Status is 200 or 201;
}
