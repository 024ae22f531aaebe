using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Client.Text;
using ActorEtcd.Host.Tools.Output;
using Google.Protobuf;

namespace ActorEtcd.Host.Tools.CommandLine;

/// <summary>The flags, arguments and console of one command invocation.</summary>
internal sealed class CtlContext
{
    private CtlPrinter? _printer;

    public required CtlConsole Console { get; init; }

    public required CtlFlagValues Flags { get; init; }

    public required IReadOnlyList<string> Arguments { get; init; }

    /// <summary>The original command line, including flags.</summary>
    public required IReadOnlyList<string> RawArguments { get; init; }

    public required CtlVersion Version { get; init; }

    public CtlWriter Out => Console.Out;

    /// <summary>The timeout for short-running commands.</summary>
    public TimeSpan CommandTimeout => Flags.Duration("command-timeout");

    /// <exception cref="CtlException">There is no such output format.</exception>
    public CtlPrinter Printer => _printer ??= CtlPrinter.Of(Flags.Text("write-out"), new PrinterOptions(Out, Console.Error, Version, IsHex));

    public bool IsHex => Flags.Switch("hex");

    /// <summary>Connects to the cluster given by the flags, after validating the output format.</summary>
    public Task<ClusterClient> ConnectAsync(bool isBlocking = true)
    {
        var options = ClientFlags.OptionsOf(this);

        // A blocking connection does not wait for the server's settings, so a frozen member would hide the others.
        options = options with { IsBlocking = isBlocking && options.Endpoints.Count == 1 };
        _ = Printer;
        return ClusterClient.OpenAsync(options);
    }

    /// <summary>Makes the command's only call, within its timeout, and prints the response.</summary>
    public async Task PrintAsync<TRequest, TResponse>(
        GrpcMethod<TRequest, TResponse> method, TRequest request, string[] details, bool isRead = false)
        where TRequest : IMessage<TRequest>
        where TResponse : notnull
    {
        await using var client = await ConnectAsync().ConfigureAwait(false);
        Printer.Print(await client.CallAsync(method, request, CommandTimeout, isRead).ConfigureAwait(false), details);
    }

    public static long Integer(string text, int numberBase, Func<string, string> rejection, int exitCode = CtlExit.BadArguments)
        => GoText.TryParseInteger(text, numberBase, out long number, out string? reason)
            ? number
            : throw new CtlException(exitCode, rejection(reason!));

    public void Error(string line) => Console.Error.WriteLine(line);

    /// <summary>Writes to standard error at once, since the command may keep running.</summary>
    public void Warn(string line)
    {
        Error(line);
        Console.Error.Flush();
    }
}
