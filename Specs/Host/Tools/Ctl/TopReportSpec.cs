using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Protos.Actoretcdpb;
using ActorEtcd.Host.Tools.Ctl.Commands;
using Google.Protobuf;
using Xunit;

namespace ActorEtcd.Specs.Host.Tools.Ctl;

/// <summary>How <c>top</c> combines and prints the responses of members.</summary>
public sealed class TopReportSpec
{
    [Fact]
    public async Task Sizes_come_from_the_first_member_that_responds_and_load_from_each_member_once()
    {
        List<UsageRequest> requests = [];
        UsageReport report = await UsageReport.CollectAsync(ByteString.Empty,
        [
            ("down", _ => throw new ClientRpcException(StatusCode.DeadlineExceeded, ClientRpcException.DeadlineText)),
            ("one", request => Respond(request, member: 1)),
            ("two", request => Respond(request, member: 2)),
            ("two again", request => Respond(request, member: 2)),
        ]);

        Assert.Equal([false, true, true], requests.Select(static request => request.LoadOnly));
        Assert.Equal("/a/", requests[^1].Expanded.Single().ToStringUtf8());
        Assert.Equal("down", report.Failures.Single().Source);
        UsageRow row = report.Prefixes("size", limit: 5).Rows.Single();
        Assert.Equal((100, 6.0), (row.LiveBytes, row.RequestsPerSecond));

        Task<UsageResponse> Respond(UsageRequest request, ulong member)
        {
            requests.Add(request);
            UsageResponse response = ResponseOf(Row("/a/b/", bytes: request.LoadOnly ? 0 : 100, requests: 3));
            response.Header.MemberId = member;
            response.Expanded.Add(ByteString.CopyFromUtf8("/a/"));
            return Task.FromResult(response);
        }
    }

    [Fact]
    public void Rows_beyond_the_limit_are_summed_and_unknown_sizes_are_not_shown_as_zero()
    {
        UsageResponse response = ResponseOf(Row("/a/", 2048, requests: 2), Row("/a/b/", 100, requests: 1), Row("/hot", 0, requests: 150), Row("", 24));
        response.Expanded.Add(ByteString.CopyFromUtf8("/a/"));
        response.SizesTruncated = true;

        Assert.Contains(
            """
               LIVE  HISTORY  KEYS  REQ/S  WATCHERS  PREFIX
                  -        -     -    150         0  /hot
            2.0 KiB      0 B     1    2.0         0  /a/ (rest)
              124 B      0 B     2    1.0         0  (other)
            2.1 KiB      0 B     3    153         0  (total)
            """,
            Text(response, "requests", limit: 2),
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("\e]0;title\a", "\"\\x1b]0;title\\a\"")]
    [InlineData("a\nb\u009b\u202e", "\"a\\nb\\u009b\\u202e\"")]
    [InlineData("(total)", "\"(total)\"")]
    [InlineData("/größe/", "/größe/")]
    public void Names_cannot_control_the_terminal_or_pass_for_a_label(string name, string shown)
    {
        UsageResponse response = ResponseOf(Row(name, 1));
        response.Users = response.Prefixes;

        Assert.Equal(2, Text(response, "size", limit: 5).Split('\n').Count(line => line.EndsWith($"  {shown}", StringComparison.Ordinal)));
    }

    private static string Text(UsageResponse response, string order, int limit)
        => TopText.Of(new UsageReport(ByteString.Empty, [response], []), order, limit, TopText.Columns);

    private static UsageRow Row(string name, long bytes, double requests = 0)
        => new() { Name = ByteString.CopyFromUtf8(name), LiveBytes = bytes, Keys = Math.Sign(bytes), RequestsPerSecond = requests };

    private static UsageResponse ResponseOf(params UsageRow[] prefixes) => new()
    {
        Header = new(),
        Prefixes = new UsageTable { Rows = { prefixes }, Total = UsageRows.Sum(prefixes) },
        Users = new UsageTable { Total = new() },
        Addresses = new UsageTable { Total = new() },
    };
}
