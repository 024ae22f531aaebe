using ActorEtcd.Host.Tools.Platform;

namespace ActorEtcd.Host.Tools.Demo;

/// <summary>The demo's input and output. A closed terminal fails both, which must not prevent the clean-up.</summary>
internal static class DemoConsole
{
    private static readonly StreamReader Input = new(StandardInput.Open());

    public static void WriteLine(string text) => Write(text + Environment.NewLine);

    /// <returns>Null at the end of the input.</returns>
    public static async Task<string?> PromptAsync(CancellationToken cancellationToken)
    {
        Write($"{Environment.NewLine}demo> ");

        // A read of the console cannot be cancelled, only abandoned.
        string? line = await Task.Run(ReadLine, cancellationToken).WaitAsync(cancellationToken);
        if (line is null || Console.IsInputRedirected)
        {
            WriteLine(line ?? "(end of input)");
        }

        return line;
    }

    private static string? ReadLine()
    {
        try
        {
            return Input.ReadLine();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private static void Write(string text)
    {
        try
        {
            Console.Out.Write(text);
        }
        catch (IOException)
        {
            // Nobody is left to read it.
        }
    }
}
