using ActorEtcd.Requests;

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
        long free = Usable(resource, limit) - total;
        if (connection <= free && address / AddressFactor <= free)
        {
            return true;
        }

        // Clients behind a proxy share their address with the heavy one.
        return connection <= SmallAmount(resource) && free >= limit / 32;
    }

    /// <summary>Whether a user may draw on the reserve, after its connection or address was refused.</summary>
    public static bool AllowsUser(ClientResource resource, long limit, Tenant user, long held, long total)
        => user.HasRoom(held, total, Math.Min(total, Usable(resource, limit)), reserve: limit / 8);

    // Responses cannot be refused once a write is applied, so a quarter of the buffers is kept for them.
    private static long Usable(ClientResource resource, long limit)
        => resource == ClientResource.BufferedBytes ? limit / 4 * 3 : limit;

    private static long SmallAmount(ClientResource resource) => resource switch
    {
        ClientResource.Connections => 0,
        ClientResource.BufferedBytes => 128 * 1024,
        _ => 4,
    };
}
