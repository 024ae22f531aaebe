using System.Text.RegularExpressions;
using ActorEtcd.Specs.Support;
using ArchUnitNET.Domain;
using ArchUnitNET.Loader;
using Xunit;

namespace ActorEtcd.Specs.Host.Repo;

/// <summary>Checks the layer table in <c>docs/internals/modules.md</c>. A module is a folder, including those subfolders that have no row.</summary>
public sealed partial class ModulesSpec
{
    private const string Page = "docs/internals/modules.md";

    /// <summary>The row number of each module, counted from the top.</summary>
    private static readonly Dictionary<string, int> Rows = Row().Matches(Repository.Read(Page))
        .SelectMany(static (row, number) => row.Groups[1].Captures.Select(module => (module.Value, number)))
        .ToDictionary();

    private static readonly string[] Sources =
    [
        .. new[] { "Actors", "Persistence", "Host" }
            .SelectMany(static folder => Repository.Files(folder, ".cs"))
            .Where(static file => !OutsideLayers().IsMatch(file)),
    ];

    [Fact]
    [Trait("Category", "Extended")]
    public void Modules_depend_only_on_lower_rows()
    {
        // Released types keep their namespace when they move, so a type's module comes from its source file.
        var modules = Sources
            .SelectMany(Repository.TypesIn, static (file, name) => (Name: name, Module: ModuleOf(file)))
            .ToLookup(static type => type.Name, static type => type.Module);
        string? Find(IType type) => modules[type.FullName.Split('+', '`')[0]].FirstOrDefault();

        var dependencies = (
            from type in new ArchLoader().LoadAssemblies(Product.Assemblies).Build().Types
            let source = Find(type)
            where source is not null
            from used in type.Dependencies.Select(static dependency => dependency.Target).Distinct()
            let target = Find(used)

            // The loader confuses the type parameters of different classes.
            where target is not null && used is not GenericParameter
            select (IsUpward: Rows[target] < Rows[source], Text: $"{source}: {type.Name} uses {used.Name} of {target}")).ToArray();

        Assert.True(dependencies.Length > Sources.Length, "the types were not matched to their source files");
        string[] upward = [.. dependencies.Where(static found => found.IsUpward).Select(static found => found.Text).Distinct()];
        Assert.True(upward.Length == 0, $"upward dependencies according to {Page}:\n{string.Join('\n', upward)}");
    }

    [Fact]
    public void Every_folder_has_a_row() => Assert.Empty(Sources.Where(static file => ModuleOf(file) is null).Select(Path.GetDirectoryName).Distinct());

    [Fact]
    public void Every_row_has_source_files() => Assert.Empty(Rows.Keys.Except(Sources.Select(ModuleOf)));

    // The row of a project's root folder does not cover its subfolders.
    private static string? ModuleOf(string file)
    {
        string? module = Rows.Keys.Where(row => file.StartsWith($"{row}/", StringComparison.Ordinal)).MaxBy(static row => row.Length);
        string folder = file[..file.LastIndexOf('/')];
        return module is null || module == folder
            || Directory.GetFiles(Path.Combine(Repository.Root, module), "*.csproj") is []
            ? module
            : null;
    }

    [GeneratedRegex(@"^\| (?:`([\w/]+)`,? )+\|", RegexOptions.Multiline)]
    private static partial Regex Row();

    [GeneratedRegex("^Host/(Samples/|[^/]+$)")]
    private static partial Regex OutsideLayers();
}
