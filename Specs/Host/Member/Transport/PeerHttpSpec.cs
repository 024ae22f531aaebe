using System.Text;
using ActorEtcd.Host.Member.Transport;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Transport;

public sealed class PeerHttpSpec
{
    [Theory]
    [InlineData("user-agent: Mozilla/5.0 (X11) Gecko/20100101 Firefox/140.0", 403)]
    [InlineData("User-Agent: chosen by the page\r\nAccept-Language: en", 403)]
    [InlineData("Origin: http://site.test", 403)]
    [InlineData("User-Agent: node\r\nAccept-Language: *\r\nSec-Fetch-Mode: cors", 200)]
    [InlineData("User-Agent: Go-http-client/1.1", 200)]
    public void Request_under_a_foreign_host_name_is_served_unless_a_browser_has_sent_it(string headers, int status)
    {
        using var response = new MemoryStream();
        var request = Encoding.ASCII.GetBytes($"GET /version HTTP/1.1\r\nHost: site.test\r\n{headers}\r\n\r\n");

        new PeerHttp(1, null!, static () => "{}", null!, null!).Serve(response, request);

        Assert.StartsWith($"HTTP/1.1 {status}", Encoding.ASCII.GetString(response.ToArray()), StringComparison.Ordinal);
    }
}
