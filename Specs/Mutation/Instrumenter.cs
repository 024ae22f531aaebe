using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using Mono.Cecil;
using Mono.Cecil.Cil;
using Mono.Cecil.Rocks;

namespace ActorEtcd.Specs.Mutation;

/// <summary>Writes all sampled mutants into the assemblies at once, each behind <see cref="MutantSwitch"/>.</summary>
internal sealed class Instrumenter(Area[] areas)
{
    private readonly Dictionary<string, int> _occurrences = [];
    private readonly Dictionary<string, string[]> _sources = [];

    public Mutant[] Instrument(string directory, string seed, int count, string[] ids)
    {
        using var resolver = new DefaultAssemblyResolver();
        resolver.AddSearchDirectory(directory);
        var reading = new ReaderParameters { ReadSymbols = true, InMemory = true, AssemblyResolver = resolver };
        ModuleDefinition[] modules = Array.ConvertAll(
            ["Core", "Storage"], name => ModuleDefinition.ReadModule($"{directory}/ActorEtcd.{name}.dll", reading));
        Site[] all = [.. modules.SelectMany(m => m.GetTypes()).SelectMany(type => type.Methods).SelectMany(SitesIn)];
        Site[] sample =
        [
            .. all.OrderBy(site => Hash(seed + site.Mutant.Id), StringComparer.Ordinal)
                .GroupBy(site => site.Mutant.Area)
                .SelectMany(area => area.Take(count * area.Key.Percent / 100))
                .Union(all.Where(site => ids.Contains(site.Mutant.Id))),
        ];
        Console.WriteLine($"seed {seed}: {sample.Length} of {all.Length} mutants");
        foreach (string id in ids.Except(sample.Select(site => site.Mutant.Id)))
        {
            Console.WriteLine($"there is no mutant {id}; its statement may have changed");
        }

        foreach (var sites in sample.Index().GroupBy(site => site.Item.At))
        {
            Insert(sites.Key, [.. sites]);
        }

        Array.ForEach(modules, module => module.Write(Path.Combine(directory, module.Name)));
        return [.. sample.Select(site => site.Mutant)];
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
        foreach ((int number, Site site) in sites)
        {
            Instruction off = il.Create(OpCodes.Nop);
            bool leaves = site.Code is [.., { OpCode.Code: Code.Br or Code.Ret }];
            Instruction[] code =
            [
                il.Create(OpCodes.Ldc_I4, number), il.Create(OpCodes.Call, isOn), il.Create(OpCodes.Brfalse, off),
                .. site.Code, .. leaves ? [] : new[] { il.Create(OpCodes.Br, original.Next) }, off,
            ];
            Array.ForEach(code, instruction => il.InsertBefore(original, instruction));
        }
    }

    private IEnumerable<Site> SitesIn(MethodDefinition method)
    {
        string path = method.DebugInformation.SequencePoints.FirstOrDefault()?.Document.Url ?? "";
        Area? area = Array.Find(areas, area => Regex.IsMatch(path, area.Files));

        // A static constructor runs only once, before any mutant is on.
        if (area is null || method.Name is ".cctor" or "ToString")
        {
            yield break;
        }

        method.Body.SimplifyMacros();
        (string statement, string place) = ("", "");
        List<string> names = [];
        foreach (Instruction at in method.Body.Instructions)
        {
            if (method.DebugInformation.GetSequencePoint(at) is { } point)
            {
                string file = point.Document.Url[Regex.Match(point.Document.Url, area.Files).Index..];
                statement = point.IsHidden ? "" : TextOf(file, point);
                (place, names) = ($"{file}:{point.StartLine}", []);
            }

            bool isSkipped = Regex.IsMatch(statement, @"^($|(=> )?(Invariant\.|Debug\.|throw ))")
                || at.Previous?.OpCode.OpCodeType == OpCodeType.Prefix;
            foreach ((string name, Instruction[] code) in isSkipped ? [] : Operators.For(at, method))
            {
                string key = $"{Path.GetFileName(path)} {statement} {name}";
                int nth = _occurrences[key] = _occurrences.GetValueOrDefault(key) + 1;
                string description = $"{place} {name} (#{nth}, after {string.Join(' ', names.TakeLast(2))})";
                yield return new Site(new Mutant(Hash(key + nth), area, description), method, at, code);
            }

            if (at.Operand is MemberReference or ParameterReference or int)
            {
                names.Add((at.Operand as MemberReference)?.Name ?? $"{at.Operand}");
            }
        }
    }

    private string TextOf(string file, SequencePoint point)
    {
        if (!_sources.TryGetValue(file, out string[]? lines))
        {
            _sources[file] = lines = SHA256.HashData(File.ReadAllBytes(file)).SequenceEqual(point.Document.Hash)
                ? File.ReadAllLines(file)
                : throw new InvalidOperationException($"{file} has changed since the build; build the specs again");
        }

        return string.Join(' ', lines[(point.StartLine - 1)..point.EndLine].Select(line => line.Trim()));
    }

    private static string Hash(string text)
        => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)))[..10];

    private sealed record Site(Mutant Mutant, MethodDefinition Method, Instruction At, Instruction[] Code);
}
