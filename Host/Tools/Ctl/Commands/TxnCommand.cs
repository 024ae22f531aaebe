using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Tools.CommandLine;

namespace ActorEtcd.Host.Tools.Ctl.Commands;

/// <summary>
/// The <c>txn</c> command: reads comparisons, success requests and failure requests, each section terminated by a blank line.
/// </summary>
internal static class TxnCommand
{
    public static readonly CtlFlag[] Flags = [CtlFlag.Switch("interactive", "Prompt for each section of the transaction.", 'i')];

    public static async Task RunAsync(CtlContext context)
    {
        if (context.Arguments.Count > 0)
        {
            throw CtlException.BadArguments("txn command does not accept argument");
        }

        await using var client = await context.ConnectAsync().ConfigureAwait(false);
        var request = new TxnRequest();
        await ReadAsync(context, "compares:", line => request.Compare.Add(TxnGrammar.Compare(line))).ConfigureAwait(false);
        await ReadAsync(
            context, "success requests (get, put, del):", line => request.Success.Add(TxnGrammar.Operation(line, context.Console))).ConfigureAwait(false);
        await ReadAsync(
            context, "failure requests (get, put, del):", line => request.Failure.Add(TxnGrammar.Operation(line, context.Console))).ConfigureAwait(false);
        var response = await client.CallAsync(EtcdMethods.Txn, request, context.CommandTimeout).ConfigureAwait(false);
        context.Printer.Print(response);
    }

    private static async Task ReadAsync(CtlContext context, string prompt, Action<string> add)
    {
        if (context.Flags.Switch("interactive"))
        {
            context.Out.WriteLine(prompt);
            context.Out.Flush();
        }

        while (true)
        {
            string? line = await context.Console.Lines.ReadTerminatedLineAsync().ConfigureAwait(false);
            if (line == null)
            {
                throw new CtlException(CtlExit.InvalidInput, "EOF");
            }

            line = line.Trim();
            if (line.Length == 0)
            {
                return;
            }

            add(line);
        }
    }
}
