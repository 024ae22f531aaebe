using ActorEtcd.Specs.Support;
using Xunit;
using Xunit.Abstractions;

namespace ActorEtcd.Specs.Host.Fuzzing;

/// <summary>Fuzzes every target: a fixed sequence of inputs by default, and coverage-guided from a new seed in the long run.</summary>
[Trait("Category", "Extended")]
public sealed class FuzzSpec(ITestOutputHelper output)
{
    private static readonly TimeSpan LongRun = TimeSpan.FromSeconds(45);

    public static TheoryData<string> Targets => new(typeof(FuzzTarget).Assembly.GetTypes()
        .Where(static type => type.IsSubclassOf(typeof(FuzzTarget)) && !type.IsNested).Select(static type => type.Name).ToArray());

    [Theory]
    [MemberData(nameof(Targets))]
    public void Parser_given_mutated_input_satisfies_its_oracle(string target)
    {
        int seed = SpecEnvironment.NextSeed();
        output.WriteLine($"seed {seed}");

        (string summary, string[] findings) = SpecEnvironment.IsLong ? InstrumentedProduct.Fuzz(target, seed, LongRun) : FuzzRun.Of(target, seed, null);

        output.WriteLine(summary);
        if (SpecEnvironment.IsLong)
        {
            // The runner hides the output of specs that pass.
            string cache = Directory.CreateDirectory(Path.Combine(Repository.Root, ".cache")).FullName;
            File.AppendAllLines(Path.Combine(cache, "fuzzing.log"), [summary]);
        }

        Assert.True(findings.Length == 0, string.Join("\n\n", [summary, .. findings]));
    }

    [Fact]
    public void Run_on_a_faulty_parser_reports_the_exception_and_the_allocation()
    {
        using var target = new FaultyTarget();

        string[] findings = new FuzzRun(target, seed: 1, coverage: null).Watch(duration: null).Findings;

        Assert.Contains(findings, static finding => finding.Contains(nameof(IndexOutOfRangeException), StringComparison.Ordinal));
        Assert.Contains(findings, static finding => finding.StartsWith("allocates", StringComparison.Ordinal));
    }

    /// <summary>Trusts that its length field is present and small.</summary>
    private sealed class FaultyTarget : FuzzTarget
    {
        public override int ShortRunInputs => 100;

        public override IEnumerable<FuzzInput> Seeds(Random random) => [new("length", new byte[3])];

        public override bool Check(string kind, byte[] bytes) => GC.AllocateUninitializedArray<byte>(bytes[2] << 15).Length == 0;
    }
}
