namespace ActorEtcd.Host.Server.Net.Budgets;

/// <summary>
/// Decides who may consume more of a limited resource, by dynamic thresholds (Choudhury and Hahne, 1998): a client's allowance is
/// proportional to what is still free. The heaviest client is therefore refused first, and always leaves room for lighter ones.
/// </summary>
internal static class FairShare
{
    /// <summary>One connection gets at most half of a limit, and one address eight ninths.</summary>
    private const int AddressFactor = 8;

    /// <summary>Whether a connection may grow to the given amounts, which include what it asks for.</summary>
    public static bool Allows(ClientResource resource, long limit, long connection, long address, long total)
    {
        // Responses cannot be refused once a write is applied, so a quarter of the buffers is kept for them.
        long free = (resource == ClientResource.BufferedBytes ? limit / 4 * 3 : limit) - total;
        if (connection <= free && address / AddressFactor <= free)
        {
            return true;
        }

        // Clients behind a proxy share their address with the heavy one.
        return connection <= SmallAmount(resource) && free >= limit / 32;
    }

    private static long SmallAmount(ClientResource resource) => resource switch
    {
        ClientResource.Connections => 0,
        ClientResource.BufferedBytes => 128 * 1024,
        _ => 4,
    };
}
