using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Tools.Bench;
using Xunit;

namespace ActorEtcd.Specs.Host.Tools.Cli;

public sealed class BenchOptionsSpec
{
    [Theory]
    [InlineData("--json", true)]
    [InlineData("--json=1", true)]
    [InlineData("-json=True", true)]
    [InlineData("--json=0", false)]
    [InlineData("--json=false", false)]
    public void Switch_is_read_as_in_go(string flag, bool expected) => Assert.Equal(expected, BenchOptions.Parse(["put", flag]).Json);

    [Fact]
    public void Flags_mix_with_arguments_and_the_last_spelling_wins()
    {
        var options = BenchOptions.Parse("range --put-total 3 a --prefix b -total=4 --watchers-per-stream 5 --server-pid 6,7".Split(' '));

        Assert.Equal(["a", "b"], options.Arguments);
        Assert.Equal([6, 7], options.ServerProcessIds);
        Assert.Equal((4L, true, 5), (options.Total, options.Prefix, options.WatchersPerStream));
    }

    [Theory]
    [InlineData("--keys-only", true, false)]
    [InlineData("--count-only", false, true)]
    public void Range_with_a_switch_sends_it(string flag, bool keysOnly, bool countOnly)
    {
        var options = BenchOptions.Parse(["range", "a", "b", flag]);

        RangeRequest sent = RangeRequest.Parser.ParseFrom(RequestTemplate.Of(options, new BenchMethods()).Next(new KeySource(options)).Span);

        Assert.Equal((keysOnly, countOnly), (sent.KeysOnly, sent.CountOnly));
    }

    [Fact]
    public void Default_in_the_help_is_the_real_one()
    {
        var defaults = BenchOptions.Parse(["put"]);
        Assert.All(
            BenchFlag.All.Where(static flag => flag.Default.Length > 0 && flag.Name != "endpoints"),
            flag => Assert.Equal(defaults, flag.Apply(defaults, new(flag.Name, flag.Default))));
    }

    [Theory]
    [InlineData("--json=yes", "--json: \"yes\" is neither true nor false")]
    [InlineData("--bogus=1", "unknown flag --bogus")]
    [InlineData("--total", "--total needs a value")]
    [InlineData("--put-rate=-1", "--put-rate: \"-1\" is not a number")]
    [InlineData("--conns=2000000000", "--conns: 2000000000 is too large")]
    [InlineData("--consistency=x", "--consistency: \"x\" is neither l nor s")]
    [InlineData("--user=root", "--user needs the form name:password")]
    public void Invalid_flag_is_rejected(string flag, string error)
        => Assert.Equal(error, Assert.Throws<FormatException>(() => BenchOptions.Parse(["put", flag])).Message);
}
