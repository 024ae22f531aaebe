namespace ActorEtcd.Samples.Cart;

/// <summary>Seven consecutive ports on loopback: the gateway's, and the store's for clients and peers.</summary>
internal sealed record Layout(int Port, string Data)
{
    public static readonly int[] Instances = [1, 2, 3];

    public string GatewayUrl => Url(0);

    public string Endpoints => string.Join(',', Instances.Select(ClientUrlOf));

    public string Cluster => string.Join(',', Instances.Select(one => $"{NameOf(one)}={Url(Instances.Length + one)}"));

    public static string NameOf(int instance) => $"cart-{instance}";

    public string ClientUrlOf(int instance) => Url(instance);

    private string Url(int offset) => $"http://127.0.0.1:{Port + offset}";
}
