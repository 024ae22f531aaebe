using System.Text;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Tools.Output;
using ActorEtcd.Host.Tools.Recovery;
using Xunit;

namespace ActorEtcd.Specs.Host.Tools.Recovery;

/// <summary>The question whether a recovered cluster is a replacement or a copy.</summary>
public sealed class PurposeChoiceSpec
{
    [Theory]
    [InlineData(true, "yes\n\nwhat\nreplacement\n", "Replacement")]
    [InlineData(true, "y\nCopy\n", "Copy")]
    [InlineData(false, "yes\ncopy\n", "Undeclared")]
    [InlineData(false, "", "Undeclared")]
    public async Task Answer_that_is_neither_is_asked_again_only_on_a_terminal(
        bool isTerminal, string input, string purpose)
        => Assert.Equal(purpose, $"{await AskAsync(isTerminal, input)}");

    [Theory]
    [InlineData(true, "yes\n")]
    [InlineData(false, "what\ncopy\n")]
    public Task Question_without_an_answer_writes_nothing(bool isTerminal, string input)
        => Assert.ThrowsAsync<CtlException>(() => AskAsync(isTerminal, input));

    private static async Task<Purpose> AskAsync(bool isTerminal, string input)
    {
        using var answers = new MemoryStream(Encoding.ASCII.GetBytes(input));
        return await PurposeChoice.AskAsync(new CtlConsole
        {
            In = answers,
            Out = new(Stream.Null),
            Error = new(Stream.Null),
            Environment = new Dictionary<string, string>(),
            InputIsTerminal = () => isTerminal,
        });
    }
}
