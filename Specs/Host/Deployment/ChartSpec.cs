using System.Text.RegularExpressions;
using ActorEtcd.Host.Config;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Host.Deployment;

/// <summary>The chart, the alert rules and the Grafana dashboard name only what exists. <c>run.sh</c> tests what they do.</summary>
public sealed partial class ChartSpec
{
    private const string Chart = "Host/packaging/chart";

    /// <summary>MetricsSpec keeps the page equal to what a member exports.</summary>
    [Theory]
    [InlineData("alerts.yaml")]
    [InlineData("dashboard.json")]
    public void Metrics_in_queries_are_exported(string file)
    {
        string[] exported =
        [
            "up",
            .. Repository.Files("docs/reference", ".md")
                .SelectMany(static page => MetricRow().Matches(Repository.Read(page)))
                .Select(static row => row.Groups[1].Value + (row.Groups[2].Value == "histogram" ? "_bucket" : string.Empty)),
        ];
        string[] used = [.. Metric().Matches(Repository.Read($"{Chart}/files/{file}")).Select(static match => match.Value)];

        Assert.NotEmpty(used);
        Assert.Empty(used.Except(exported));
    }

    [Fact]
    public void Every_alert_has_a_test()
    {
        string tests = Repository.Read("Specs/Deployment/alerts.test.yaml");
        Assert.All(
            Alert().Matches(Repository.Read($"{Chart}/files/alerts.yaml")).Select(static alert => alert.Groups[1].Value),
            name => Assert.Contains($"alertname=\"{name}\"", tests, StringComparison.Ordinal));
    }

    [Fact]
    public void Flags_that_the_values_turn_on_exist()
    {
        string[] used = [.. Flag().Matches(Repository.Read($"{Chart}/templates/_container.tpl")).Select(static match => match.Groups[1].Value)];

        Assert.NotEmpty(used);
        Assert.Empty(used.Except(ServerFlags.All.Select(static flag => flag.Name)));
    }

    /// <summary>An explicit <c>--enable-v2=true</c> leaves the v2 keys open under v3 auth, so not even a comment may suggest it.</summary>
    [Theory]
    [InlineData("Dockerfile")]
    [InlineData("actor-etcd.service")]
    [InlineData("entrypoint.sh")]
    [InlineData("etcd.conf")]
    [InlineData("chart/values.yaml")]
    [InlineData("chart/files/member.sh")]
    [InlineData("chart/templates/_container.tpl")]
    public void Shipped_file_does_not_enable_v2_explicitly(string file)
        => Assert.DoesNotMatch("(?i)enable.v2(?!=\"?(false|\"))", Repository.Read($"Host/packaging/{file}"));

    [Fact]
    public void Default_image_tag_is_the_version_of_the_program() => Assert.Contains(
        $"appVersion: {typeof(ServerFlags).Assembly.GetName().Version!.ToString(3)}", Repository.Lines($"{Chart}/Chart.yaml"));

    [GeneratedRegex(@"^\| `(\w+)` \| (counter|gauge|histogram) \|", RegexOptions.Multiline)]
    private static partial Regex MetricRow();

    /// <summary>A name before a label selector, or any name with one of the product's prefixes.</summary>
    [GeneratedRegex(@"\w+(?=\{job)|\b(actor_etcd|etcd|grpc_server|process)_\w+")]
    private static partial Regex Metric();

    [GeneratedRegex(@"- alert: (\w+)")]
    private static partial Regex Alert();

    [GeneratedRegex("--([a-z-]+)")]
    private static partial Regex Flag();
}
