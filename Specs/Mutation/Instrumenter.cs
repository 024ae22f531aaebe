using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using Mono.Cecil;
using Mono.Cecil.Cil;
using Mono.Cecil.Rocks;

namespace ActorEtcd.Specs.Mutation;

/// <summary>Writes all mutants into the assemblies at once, each behind <see cref="MutantSwitch"/>.</summary>
internal sealed class Instrumenter(Area[] areas)
{
    /// <summary>Assertions, messages, metrics and audit records.</summary>
    private static readonly Regex Skipped = new(
        @"^(=> )?($|Invariant\.|Debug\.|throw\b|call\.Audit|context\.(Log|Status)|_options\.Observer|Tell\()"
        + @"|^if \(call\.Audit|^record\.User|^fx\.Add\(new RaftEffect\.Ignore");

    private readonly (Area Area, Regex Code)[] _patterns =
        [.. areas.SelectMany(area => area.Code.Select(pattern => (area, new Regex(pattern))))];

    private readonly HashSet<Regex> _matched = [];
    private readonly Dictionary<string, int> _occurrences = [];
    private readonly Dictionary<string, string[]> _sources = [];

    /// <param name="seed">Draws from the sampled areas; null for all mutants of the others.</param>
    public Mutant[] Instrument(string directory, string? seed, IEnumerable<string> accepted)
    {
        using var resolver = new DefaultAssemblyResolver();
        resolver.AddSearchDirectory(directory);
        var reading = new ReaderParameters { ReadSymbols = true, InMemory = true, AssemblyResolver = resolver };
        ModuleDefinition[] modules = Array.ConvertAll(
            ["Primitives", "Core", "Storage", "Member", "Server", "Backup"],
            name => ModuleDefinition.ReadModule($"{directory}/ActorEtcd.{name}.dll", reading));
        Site[] all = [.. modules.SelectMany(m => m.GetTypes()).SelectMany(type => type.Methods).SelectMany(SitesIn)];
        if (_patterns.Select(pattern => pattern.Code).Except(_matched).FirstOrDefault() is { } unused)
        {
            throw new InvalidOperationException($"no code matches {unused}; correct areas.json");
        }

        Site[] chosen =
        [
            .. areas.Where(area => area.Sample.HasValue == (seed is not null)).SelectMany(area => all
                .Where(site => site.Mutant.Area == area.Name)
                .OrderBy(site => Hash(seed + site.Mutant.Id), StringComparer.Ordinal)
                .GroupBy(site => area.IsPerFile ? site.Mutant.File : "")
                .SelectMany(sites => sites.Take(area.Sample ?? all.Length))
                .OrderBy(site => (site.Mutant.File, site.Mutant.Line, site.At.Offset))),
        ];
        Console.WriteLine(seed is null ? $"{chosen.Length} mutants" : $"{chosen.Length} mutants of --sample {seed}");
        foreach (string id in accepted.Except(all.Select(site => site.Mutant.Id)))
        {
            Console.WriteLine($"there is no mutant {id} any more; remove it from accepted.txt");
        }

        foreach (var sites in chosen.Index().GroupBy(site => site.Item.At))
        {
            Insert(sites.Key, [.. sites]);
        }

        Array.ForEach(modules, module => module.Write(Path.Combine(directory, module.Name)));
        return [.. chosen.Select(site => site.Mutant)];
    }

    private static void Insert(Instruction at, (int Number, Site Site)[] sites)
    {
        MethodDefinition method = sites[0].Site.Method;
        var isOn = method.Module.ImportReference(typeof(MutantSwitch).GetMethod(nameof(MutantSwitch.IsOn)));
        ILProcessor il = method.Body.GetILProcessor();

        // Branches and handlers refer to this instruction, so it stays in front as a nop.
        Instruction original = il.Create(OpCodes.Nop);
        (original.OpCode, original.Operand, at.OpCode, at.Operand) = (at.OpCode, at.Operand, OpCodes.Nop, null);
        il.InsertAfter(at, original);
        Instruction next = original.Next;
        foreach ((int number, Site site) in sites)
        {
            Instruction off = il.Create(OpCodes.Nop);
            bool leaves = site.Code is [.., { OpCode.Code: Code.Br or Code.Ret }];
            Instruction[] code =
            [
                il.Create(OpCodes.Ldc_I4, number), il.Create(OpCodes.Call, isOn), il.Create(OpCodes.Brfalse, off),
                .. site.Code, .. leaves ? [] : new[] { il.Create(OpCodes.Br, next) }, off,
            ];

            // A forced branch lies on the edge that it reverses, so only specs that take this edge reach it.
            Instruction before = original;
            if (site.Mutant.Change.Contains(Operators.AlwaysJumps, StringComparison.Ordinal))
            {
                before = original.Next;
            }
            else if (site.Mutant.Change.Contains(Operators.NeverJumps, StringComparison.Ordinal))
            {
                var target = (Instruction)original.Operand;
                (original.Operand, before) = (code[0], next);
                code = [il.Create(OpCodes.Br, next), .. code, il.Create(OpCodes.Br, target)];
            }

            Array.ForEach(code, instruction => il.InsertBefore(before, instruction));
        }
    }

    private IEnumerable<Site> SitesIn(MethodDefinition method)
    {
        // Lambdas, local functions and state machines count as the method that declares them.
        string path = method.DebugInformation.SequencePoints.FirstOrDefault()?.Document.Url ?? "";
        Match outer = Regex.Match(method.Name + method.DeclaringType.Name, @"<([\w.]+)>");
        string owner = outer.Success ? outer.Groups[1].Value : method.Name, subject = $"{path} {owner}";
        (Area? area, Regex pattern) = Array.Find(_patterns, pattern => pattern.Code.IsMatch(subject));

        // A static constructor runs only once, before any mutant is on.
        if (area is null || method.Name is ".cctor" or "ToString")
        {
            yield break;
        }

        _matched.Add(pattern);
        method.Body.SimplifyMacros();
        string file = path[pattern.Match(subject).Index..];
        (string statement, int line, bool isHidden) = ("", 0, true);
        List<string> names = [];
        foreach (Instruction at in method.Body.Instructions)
        {
            // What follows an await, and the tests of a switch, are hidden parts of the statement before them.
            SequencePoint? point = method.DebugInformation.GetSequencePoint(at);
            isHidden = point?.IsHidden ?? isHidden;
            if (point is { IsHidden: false })
            {
                (statement, line, names) = (TextOf(file, point), point.StartLine, []);
            }

            bool isSkipped = Skipped.IsMatch(statement)
                || at.Previous?.OpCode.OpCodeType == OpCodeType.Prefix
                || (isHidden && IsPlumbing(at, method));
            foreach ((string name, Instruction[] code) in isSkipped ? [] : Operators.For(at, method))
            {
                string key = $"{Path.GetFileName(path)} {owner} {Regex.Replace(statement, @"\s", "")} {name}";
                int nth = _occurrences[key] = _occurrences.GetValueOrDefault(key) + 1;
                string change = $"{name} (#{nth}, after {string.Join(' ', names.TakeLast(2))})";
                var mutant = new Mutant(Hash(key + nth), area.Name, file, line, owner, change);
                yield return new Site(mutant, method, at, code);
            }

            if (at.Operand is MemberReference or ParameterReference or int)
            {
                names.Add((at.Operand as MemberReference)?.Name ?? $"{at.Operand}");
            }
        }
    }

    /// <summary>The compiler's counters, and its handlers for using, lock, foreach and async.</summary>
    private static bool IsPlumbing(Instruction hidden, MethodDefinition method)
        => hidden.OpCode == OpCodes.Add || hidden.OpCode == OpCodes.Sub || method.Body.ExceptionHandlers.Any(handler =>
            hidden.Offset >= (handler.FilterStart ?? handler.HandlerStart).Offset
            && hidden.Offset < (handler.HandlerEnd?.Offset ?? int.MaxValue));

    private string TextOf(string file, SequencePoint point)
    {
        if (!_sources.TryGetValue(file, out string[]? lines))
        {
            _sources[file] = lines = SHA256.HashData(File.ReadAllBytes(file)).SequenceEqual(point.Document.Hash)
                ? File.ReadAllLines(file)
                : throw new InvalidOperationException($"{file} has changed since the build; build the specs again");
        }

        var text = lines[(point.StartLine - 1)..point.EndLine].Select(line => line.Trim());
        return string.Join(' ', text.Where(line => !line.StartsWith("//", StringComparison.Ordinal)));
    }

    private static string Hash(string text)
        => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)))[..10];

    private sealed record Site(Mutant Mutant, MethodDefinition Method, Instruction At, Instruction[] Code);
}
