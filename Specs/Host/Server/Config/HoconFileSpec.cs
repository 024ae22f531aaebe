using ActorEtcd.Host.Config;
using ActorEtcd.Host.Server.Config;
using Xunit;

namespace ActorEtcd.Specs.Host.Server.Config;

public sealed class HoconFileSpec : IDisposable
{
    private readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    [Theory]
    [InlineData("a { b = [1 }", "the '}' in line 1 is inside the list of the '[' in line 1")]
    [InlineData("a = [1\r\nb = 2", "the '=' in line 2 is inside the list of the '[' in line 1")]
    [InlineData("a = [host:2380]", "the ':' in line 1")]
    [InlineData("a = [[1], { b = [*] }]", "the '*' in line 1")]
    [InlineData("a = [${?HOME}]", "the '${' in line 1 must enclose a plain key")]
    [InlineData("include \"other.conf\"", "copy the settings of other.conf into this file")]
    [InlineData("akka.etcd.gateway.pending-max = 5", "gateway is not a setting; rename it to request-batcher")]
    public void File_that_cannot_be_parsed_is_refused_with_the_cause(string text, string cause)
    {
        File.WriteAllText(_file, text);

        Assert.Contains(cause, Assert.Throws<ConfigException>(() => HoconFile.Read(_file)).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("a { b = 1 }\n}\nc = 2", "the '}' in line 2 closes nothing")]
    [InlineData("a {\nb { c = 1 }", "the '{' in line 1 is never closed")]
    [InlineData("a = [1", "the '[' in line 1 is never closed")]
    [InlineData("a { b = ${?HOME}\nc = 1 }", "the '${' in line 1 must enclose a plain key, without '?' or spaces")]
    [InlineData("{ a : [{ b = 1 }, [2]] }", null)]
    [InlineData("b = 1\na = [\"x:\\\"}\", ${b} # = {\n 2 // [\n]", null)]
    [InlineData("a = [\"\"\"x\"=\n{\\\"\"\"]", null)]
    public void File_that_can_be_parsed_is_read_and_its_mistake_is_named(string text, string? problem)
    {
        File.WriteAllText(_file, text);

        Assert.Equal(text, HoconFile.Read(_file));
        Assert.Equal(problem, HoconNesting.Check(text));
    }
}
