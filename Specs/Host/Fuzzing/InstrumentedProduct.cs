using System.Reflection;
using System.Runtime.Loader;
using ActorEtcd.Specs.Support;
using SharpFuzz;

namespace ActorEtcd.Specs.Host.Fuzzing;

/// <summary>A second copy of the specs, bound to product assemblies that SharpFuzz has instrumented. Other specs keep the originals.</summary>
internal sealed class InstrumentedProduct : AssemblyLoadContext
{
    private static readonly Lazy<InstrumentedProduct> Instance = new(static () => new InstrumentedProduct());

    private InstrumentedProduct()
    {
        // Instrumenting on first use would count as an input's allocation.
        foreach (string name in (string[])["Core", "Storage", "Member", "Client", "Server"])
        {
            LoadFromAssemblyName(new AssemblyName($"ActorEtcd.{name}"));
        }
    }

    /// <summary>Runs <see cref="FuzzRun.Of"/> in the copy.</summary>
    public static (string Summary, string[] Findings) Fuzz(string target, int seed, TimeSpan duration)
    {
        Assembly specs = Instance.Value.LoadFromAssemblyPath(typeof(FuzzRun).Assembly.Location);
        return ((string, string[]))specs.GetType(typeof(FuzzRun).FullName!)!.GetMethod(nameof(FuzzRun.Of))!.Invoke(null, [target, seed, duration])!;
    }

    protected override Assembly? Load(AssemblyName assemblyName)
    {
        string file = $"{assemblyName.Name}.dll";
        if (!file.StartsWith("ActorEtcd.", StringComparison.Ordinal) && !file.StartsWith("actor-etcd", StringComparison.Ordinal))
        {
            return null;
        }

        using var directory = new TempDir();
        string copy = Path.Combine(directory.Path, file);
        File.Copy(Path.Combine(AppContext.BaseDirectory, file), copy);
        _ = Fuzzer.Instrument(copy, IsHandWritten, Options.Value);
        using FileStream instrumented = File.OpenRead(copy);
        return LoadFromStream(instrumented);
    }

    private static bool IsHandWritten(string type)
        => type.StartsWith("ActorEtcd.", StringComparison.Ordinal) && !type.Contains(".Protos.", StringComparison.Ordinal);
}
