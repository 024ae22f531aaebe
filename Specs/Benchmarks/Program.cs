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

Console.Error.WriteLine("usage: dotnet run --project Specs/Benchmarks -c Release -- embedded [folder] | failover");
return 1;
