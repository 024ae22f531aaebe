using System.Globalization;
using ActorEtcd.Specs.Benchmarks;

if (args is ["embedded", .. var folder])
{
    await EmbeddedBenchmarks.Run(folder is [var directory] ? directory : Path.GetTempPath());
    return 0;
}

if (args is ["failover"])
{
    await EmbeddedFailover.Run();
    return 0;
}

if (args is ["stalls", .. var parent])
{
    return EmbeddedStalls.Run(parent is [var directory] ? directory : Path.GetTempPath()) ? 0 : 1;
}

if (args is ["member", var hocon, var watchers, var callers])
{
    await EmbeddedApplication.RunAsync(
        hocon, int.Parse(watchers, CultureInfo.InvariantCulture), int.Parse(callers, CultureInfo.InvariantCulture));
    return 0;
}

Console.Error.WriteLine(
    "usage: dotnet run --project Specs/Benchmarks -c Release -- embedded [folder] | failover | stalls [folder]");
return 1;
