using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Tools.Init;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Tools.Init;

/// <summary><c>init old-member</c>, against a server that shows one of the folder's certificates.</summary>
public sealed partial class InitSpec
{
    private const string Loopbacks = "--member m1=127.0.0.1 --member m2=127.0.0.2";
    private const string FormerUrl = "https://127.0.0.2:2380";

    [Theory]
    [InlineData("m2", "revoke member m1", true)]
    [InlineData("m2", "renew", true)]
    [InlineData("m2", "replace m2=127.0.0.2", false)]
    [InlineData("m2", "replace m2=127.0.0.3", false)]
    [InlineData("m1", "renew", false)]
    public async Task Listed_member_is_spared_only_if_it_shows_its_own_valid_keys(
        string shown, string laterTask, bool isSpared)
    {
        Init(Loopbacks);
        Init("replace m2=127.0.0.2");
        using var certificate = Load($"{shown}/server");
        Init(laterTask);

        string[] old = await OldMemberAtAsync(new SslServerAuthenticationOptions { ServerCertificate = certificate });

        Assert.Equal(isSpared ? [] : ["b"], old);
    }

    [Fact]
    public async Task Listed_member_with_the_keys_of_another_cluster_is_not_spared()
    {
        Init(Loopbacks);
        using var certificate = Load("m2/server");
        Directory.Delete(Root, recursive: true);
        Init(Loopbacks);

        Assert.Equal(["b"], await OldMemberAtAsync(new() { ServerCertificate = certificate }));
    }

    [Fact]
    public async Task Successor_is_spared_although_it_advertises_an_address_that_the_workstation_cannot_reach()
    {
        Init(Loopbacks);
        using var certificate = Load("m2/server");

        Assert.Empty(await OldMemberAtAsync(new() { ServerCertificate = certificate }, isAdvertised: false));
    }

    [Fact]
    public async Task Successor_at_a_new_address_is_spared_while_it_is_down()
    {
        Init(Loopbacks);
        Init("replace m2=127.0.0.3");

        Assert.Empty(await FindOldMemberAsync("b, started, m2, https://127.0.0.3:2380, , false"));
    }

    [Fact]
    public async Task Member_that_never_started_is_found_by_its_former_address()
    {
        Init(Loopbacks);
        string list = $"a, unstarted, , https://127.0.0.1:2380, , true\nb, unstarted, , {FormerUrl}, , true\n";

        Assert.Equal(["b"], await FindOldMemberAsync(list));
    }

    [Theory]
    [InlineData("")]
    [InlineData("| b | started | m2 | https://127.0.0.2:2380 | https://127.0.0.2:2379 | false |")]
    public Task List_without_members_does_not_count_as_a_removal(string list)
        => Assert.ThrowsAsync<ConfigException>(() => FindOldMemberAsync(list));

    private Task<string[]> FindOldMemberAsync(string list)
        => new OldMember(new MemberFolder(Root, "m2"), TextWriter.Null).FindAsync(list, FormerUrl);

    private async Task<string[]> OldMemberAtAsync(SslServerAuthenticationOptions server, bool isAdvertised = true)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        int port = ((IPEndPoint)listener.LocalEndpoint).Port;
        string clientUrl = $"https://127.0.0.1:{(isAdvertised ? port : FreePorts.Next())}";
        var found = FindOldMemberAsync($"b, started, m2, https://127.0.0.1:{port + 1}, {clientUrl}, false\n");
        using var connection = await listener.AcceptTcpClientAsync();
        await using var tls = new SslStream(connection.GetStream());

        // The client ends the handshake if it does not trust the certificate.
        await tls.AuthenticateAsServerAsync(server).ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        return await found;
    }
}
