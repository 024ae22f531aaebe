using System.Diagnostics;
using System.Net;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Server.Diagnosis;
using ActorEtcd.Host.Tools.CommandLine;
using ActorEtcd.Host.Tools.Output;
using ActorEtcd.Persistence;
using ActorEtcd.Persistence.Platform;

namespace ActorEtcd.Host.Tools.Diagnose;

/// <summary>
/// <c>actor-etcd diagnose</c>. Its exit code is the <see cref="Verdict"/>, so every other failure has 128.
/// </summary>
internal static class DiagnoseCommand
{
    private const string Program = "actor-etcd";
    private const string TimeoutFlag = "command-timeout";

    /// <summary>Leaves time to start and to print within three seconds.</summary>
    private static readonly TimeSpan DefaultLimit = TimeSpan.FromMilliseconds(2500);

    private static readonly CtlFlag Bundle = CtlFlag.Text(
        "bundle", "", "Also save versions, status, metrics and findings to this file, for a bug report.");

    private static readonly CtlFlag Verbose = CtlFlag.Switch("verbose", "Show all evidence, and earlier symptoms.");

    private static readonly CtlCommand Command = new(
        "diagnose", "Says what is wrong with a cluster.", run: null, Bundle, Verbose)
    {
        Description = """
            Asks all members at once, and changes nothing. It waits 2.5s for them, unless you set --command-timeout.
            It prints the members, and then each cause with its effects. -w takes simple or json.
            The exit code is 0 if the cluster is healthy, 1 if it is at risk, 2 if it is not serving,
            and 128 if the command itself fails.
            """,
    };

    /// <summary>The command as completion sees it.</summary>
    public static CtlCommand Tree() => Command with { Inherited = CtlFlags.Globals };

    public static Task<int> RunAsync(string[] arguments)
        => ProcessConsole.RunAsync(Program, console => RunAsync(arguments, console));

    public static async Task<int> RunAsync(string[] arguments, CtlConsole console)
    {
        try
        {
            var exitCode = await DiagnoseAsync(arguments, console);
            console.Out.Flush();
            return exitCode;
        }
        catch (Exception failure) when (failure is CtlException or ConfigException
            or IOException or UnauthorizedAccessException)
        {
            console.Error.WriteLine($"Error: {FileFailure.Of(failure)}");
            return CtlExit.BadArguments;
        }
        finally
        {
            console.Error.Flush();
        }
    }

    private static async Task<int> DiagnoseAsync(string[] arguments, CtlConsole console)
    {
        var context = Parse(arguments, console);
        if (context.Flags.Switch("help"))
        {
            console.Out.Write(CtlHelp.Of([new(Program, "", run: null), Command], Program, context.Version));
            return CtlExit.Success;
        }

        Check(context);
        var (endpoints, left) = await EndpointsAsync(context, LimitOf(context));
        var findings = new Findings(await ClusterProbe.RunAsync(ClientFlags.OptionsOf(context, endpoints), left));
        if (context.Flags.Text("write-out") == "json")
        {
            console.Out.Write(DiagnosisJson.Report(findings).Span);
            console.Out.Write("\n");
        }
        else
        {
            console.Out.Write(DiagnosisText.Of(findings, context.Flags.Switch(Verbose.Name)));
        }

        console.Out.Flush();
        if (context.Flags.Text(Bundle.Name) is { Length: > 0 } path)
        {
            await using var file = OwnerOnly.Open(path, new() { Mode = FileMode.Create, Access = FileAccess.Write });
            await file.WriteAsync(DiagnosisJson.Bundle(findings));
            await file.FlushAsync();
            context.Error($"Saved {path}. It has names and addresses, also an arbiter's address and prefix, "
                + "but no keys, values or secrets.");
        }

        return (int)findings.Verdict;
    }

    private static CtlContext Parse(string[] arguments, CtlConsole console)
    {
        CtlFlag[] flags = [Bundle, Verbose, .. CtlFlags.Globals, CtlHelp.HelpFlag];
        var values = new CtlFlagValues(flags);
        CtlCommandLine.TakeEnvironment(values, flags, console);
        var positional = values.Parse(arguments);
        CtlCommandLine.CheckEnvironment(values, flags, console);
        return new CtlContext
        {
            Console = console,
            Flags = values,
            Arguments = positional,
            RawArguments = arguments,
            Version = CtlVersion.Parse(values.Text("compat-version")),
        };
    }

    private static void Check(CtlContext context)
    {
        var (flags, endpoints) = (context.Flags, context.Flags.List("endpoints"));

        // The output and the bundle repeat the endpoints.
        var hasCredentials = endpoints.Any(
            static one => one.Contains('@') && !one.StartsWith("unix", StringComparison.Ordinal));
        var mistake = context.Arguments.Count > 0 ? "this command takes no arguments; give members with --endpoints"
            : endpoints.Count == 0 ? "give at least one member with --endpoints"
            : hasCredentials ? "an endpoint cannot hold credentials; give them with --user"
            : endpoints.FirstOrDefault(static one => !IsValid(one.Trim())) is { } invalid
                ? $"invalid endpoint \"{invalid}\"; use host:port, http(s)://host:port or unix(s)://path"
            : flags.Text("write-out") is not ("simple" or "table" or "json")
                ? "the output format must be simple or json"
            : flags.IsGiven(Bundle.Name) && flags.Text(Bundle.Name).Length == 0 ? "--bundle needs the name of a file"
            : context.CommandTimeout.TotalHours is <= 0 or > 24 ? "--command-timeout must be positive, and at most 24h"
            : null;
        if (mistake is not null)
        {
            throw CtlException.BadArguments(mistake);
        }
    }

    /// <summary>The lookup of SRV records counts towards the limit, unlike the prompt for a password.</summary>
    private static async Task<(IReadOnlyList<string> Endpoints, TimeSpan Left)> EndpointsAsync(
        CtlContext context, TimeSpan limit)
    {
        if (context.Flags.Text("discovery-srv") is not { Length: > 0 } domain)
        {
            return (ClientFlags.EndpointsOf(context), limit);
        }

        var began = Stopwatch.GetTimestamp();
        try
        {
            var endpoints = await Task.Run(() => ClientFlags.EndpointsOf(context)).WaitAsync(limit);
            return (endpoints, TimeSpan.FromTicks(Math.Max(0, (limit - Stopwatch.GetElapsedTime(began)).Ticks)));
        }
        catch (TimeoutException)
        {
            throw CtlException.BadArguments(
                $"the lookup of the SRV records of {domain} timed out; give --endpoints, or raise --command-timeout");
        }
    }

    /// <summary>The client would take another scheme or port for a valid one, and ask the wrong address.</summary>
    private static bool IsValid(string endpoint)
    {
        var hasKnownScheme = endpoint.Split("://", 2) is [_] or ["http" or "https" or "unix" or "unixs", _];
        return endpoint.Length > 0 && hasKnownScheme && ClientEndpoint.TryParse(endpoint)?.Address switch
        {
            IPEndPoint address => address.Port != 0,
            DnsEndPoint name => name.Port != 0 && !name.Host.Contains(':', StringComparison.Ordinal),
            var socket => socket is not null,
        };
    }

    private static TimeSpan LimitOf(CtlContext context)
    {
        var isSet = context.Flags.IsGiven(TimeoutFlag)
            || context.Console.Variable(CtlFlags.VariableOf(TimeoutFlag)) is { Length: > 0 };
        return isSet ? context.CommandTimeout : DefaultLimit;
    }
}
