using System.Globalization;
using System.Text.RegularExpressions;
using ActorEtcd.Specs.Support;
using Mono.Cecil;
using Mono.Cecil.Cil;
using Mono.Cecil.Rocks;

namespace ActorEtcd.Specs.Processes.Chaos.Races;

/// <summary>
/// A copy of the JIT build that calls <see cref="ThreadPauses"/> after each instruction with which a thread hands over
/// work or memory. The points are found by what they call, so new code gets them too, and the product has none.
/// </summary>
internal sealed partial class WovenProgram : IDisposable
{
    private const string Name = "actor-etcd";

    private static readonly string[] Woven =
        [.. new[] { "Core", "Storage", "Client", "Member", "Server" }.Select(static name => $"ActorEtcd.{name}.dll")];

    private readonly TempDir _dir = new();

    public WovenProgram(PlantedRace? race = null)
    {
        using var resolver = new DefaultAssemblyResolver();
        resolver.AddSearchDirectory(AppContext.BaseDirectory);
        var reading = new ReaderParameters { ReadSymbols = true, InMemory = true, AssemblyResolver = resolver };
        ModuleDefinition[] modules = Array.ConvertAll(
            Woven, name => ModuleDefinition.ReadModule(Path.Combine(AppContext.BaseDirectory, name), reading));
        MethodDefinition[] methods =
        [
            .. modules.SelectMany(static module => module.GetTypes())
                .Where(static type => !OnlyCounts().IsMatch(type.FullName))
                .SelectMany(static type => type.Methods)
                .Where(method => method.HasBody
                    && (method.Name == race?.Method || method.Body.Instructions.Any(IsHandover))),
        ];

        // A short branch might no longer reach its target.
        Array.ForEach(methods, static method => method.Body.SimplifyMacros());
        race?.Plant(methods);
        Array.ForEach(methods, AddPauses);
        Array.ForEach(modules, module => module.Write(Path.Combine(_dir.Path, module.Name)));
        AddOtherFiles();
    }

    public int Points { get; private set; }

    /// <summary>Makes the members of a run use this program.</summary>
    /// <param name="pauses">Whether its threads pause, as the run's seed says.</param>
    public ChaosSettings For(ChaosSettings settings, bool pauses) => settings with
    {
        Program = Path.Combine(_dir.Path, Name),
        MemberVariables = settings.MemberVariables
            .Add("DOTNET_STARTUP_HOOKS", typeof(StartupHook).Assembly.Location)
            .Add(ThreadPauses.SeedVariable, pauses ? settings.Seed.ToString(CultureInfo.InvariantCulture) : "none"),
    };

    public void Dispose() => _dir.Dispose();

    private static bool IsHandover(Instruction at) => at.OpCode.Code switch
    {
        Code.Stfld or Code.Stsfld => at.Previous?.OpCode.Code == Code.Volatile,
        Code.Call or Code.Callvirt => at.Operand is MethodReference called
            && Handover().IsMatch($"{called.DeclaringType.Name}.{called.Name}"),
        _ => false,
    };

    private void AddPauses(MethodDefinition method)
    {
        MethodReference pause = method.Module.ImportReference(typeof(ThreadPauses).GetMethod(nameof(ThreadPauses.At)));
        ILProcessor il = method.Body.GetILProcessor();
        foreach (Instruction handover in method.Body.Instructions.Where(IsHandover).ToArray())
        {
            Instruction number = il.Create(OpCodes.Ldc_I4, Points++ % ThreadPauses.PointsMax);
            il.InsertAfter(handover, number);
            il.InsertAfter(number, il.Create(OpCodes.Call, pause));
        }
    }

    /// <summary>The host looks for assemblies beside the program's real path, so the program is no link.</summary>
    private void AddOtherFiles()
    {
        foreach (string source in Directory.GetFileSystemEntries(AppContext.BaseDirectory))
        {
            string name = Path.GetFileName(source);
            string target = Path.Combine(_dir.Path, name);
            if (name == Name || name.StartsWith($"{Name}.", StringComparison.Ordinal))
            {
                File.Copy(source, target);
            }
            else if (!Woven.Contains(name))
            {
                File.CreateSymbolicLink(target, source);
            }
        }
    }

    /// <summary>Pools and mappings; publications; the ends of locks; queues, mailboxes and completions.</summary>
    [GeneratedRegex(@"^((BufferPool|ArrayPool`1)\.(Rent|Return)|MemoryMap\.\w+"
        + @"|Volatile\.Write|Interlocked\.(Compare)?Exchange"
        + @"|Monitor\.Exit|Scope\.Dispose|SemaphoreSlim\.Release"
        + @"|ThreadPool\.\w*QueueUserWorkItem|ConcurrentQueue`1\.Enqueue|ChannelWriter`1\.TryWrite|\w+\.Tell"
        + @"|(TaskCompletionSource|ManualResetValueTaskSourceCore)(`1)?\.(Try)?SetResult)$")]
    private static partial Regex Handover();

    [GeneratedRegex(@"Counters$|\.Metrics\.")]
    private static partial Regex OnlyCounts();
}
