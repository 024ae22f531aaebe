using System.Reflection;
using System.Text.RegularExpressions;
using System.Xml.Linq;
using ActorEtcd.Host.Member.Runtime;
using ActorEtcd.Specs.Support;
using Akka.Actor;
using Akka.Remote;
using Xunit;

namespace ActorEtcd.Specs.Host.Repo;

/// <summary>Publishing trims unreferenced code, so types that Akka.NET creates by name need ILLink descriptors.</summary>
public sealed partial class DescriptorsSpec
{
    private const string Descriptors = "Host/ILLink.Descriptors.xml";
    private const string ProgramRoots = "Host/ProgramRoots.xml";

    private static readonly Assembly[] Cut =
        [typeof(ActorSystem).Assembly, typeof(Akka.Cluster.Cluster).Assembly, typeof(Akka.Persistence.Persistence).Assembly, typeof(RemoteSettings).Assembly];

    private static readonly Assembly[] Own =
        [Assembly.Load("ActorEtcd.Backup"), Assembly.Load("ActorEtcd.Server"), Assembly.Load("ActorEtcd.Tools")];

    /// <summary>Types named in reference configurations that members never instantiate.</summary>
    private static readonly HashSet<string> Unused =
    [
        "Akka.IO.Buffers.DirectBufferPool",
        "Akka.IO.Buffers.DisabledBufferPool",
        "Akka.Remote.Transport.DotNetty.TcpTransport",
    ];

    [Fact]
    public void Types_that_reference_configurations_name_are_kept()
    {
        string[] named = [.. Cut.SelectMany(NamedTypes).Distinct().Where(static name => !Unused.Contains(name))];
        Assert.InRange(named.Length, 50, 200);
        string[] cut = [.. Cut.Select(static assembly => assembly.GetName().Name!)];
        Assert.Equal([], named.Where(name => Cut.Any(assembly => assembly.GetType(name) is not null) && !IsKept(name)));
        Assert.Equal([], cut.Except(Elements("assembly")));
    }

    [Fact]
    public void Own_types_that_are_created_by_reflection_are_kept()
    {
        string[] folders = ["hocon", "Host"];
        string[] named = [.. folders
            .Select(static folder => Path.Combine(Repository.Root, folder))
            .SelectMany(static folder => Directory.EnumerateFiles(folder, "*", SearchOption.AllDirectories))
            .Where(static file => Path.GetExtension(file) is ".cs" or ".conf")
            .SelectMany(static file => OwnTypeName().Matches(File.ReadAllText(file)))
            .Select(static match => match.Groups["type"].Value)];
        var ofServers = typeof(MemberRuntime).Assembly.GetTypes()
            .Where(static type => type.FullName!.Contains(".Member.Runtime.", StringComparison.Ordinal));
        var ofAkka = Own.SelectMany(static assembly => assembly.GetTypes())
            .Concat(ofServers)
            .Where(static type => type.IsAssignableTo(typeof(ActorBase)) || type.IsAssignableTo(typeof(IExtensionId)))
            .Select(static type => type.FullName!);
        Assert.NotEmpty(named);
        Assert.Equal([], named.Concat(ofAkka).Except(Elements("type")));
    }

    [Fact]
    public void Packaged_list_names_only_assemblies_that_every_application_has()
        => Assert.Empty(Elements("assembly", Descriptors).Except(Cut.Select(static one => one.GetName().Name)));

    [Fact]
    public void Every_name_on_the_list_exists()
    {
        Assembly[] all = [.. Cut, .. Own, Assembly.Load("ActorEtcd.Member"), Assembly.Load("ActorEtcd.Api")];
        Assert.Equal([], Elements("type").Where(name => !all.Any(assembly => assembly.GetType(name) is not null)));
        Assert.Equal([], Elements("namespace").Where(static name => !Cut.Any(assembly => assembly.GetTypes().Any(type => type.Namespace == name))));
    }

    [Fact]
    public void Every_method_that_is_cut_off_is_one_of_akka()
    {
        XElement[] methods = [.. XDocument.Parse(Repository.Read("Host/ILLink.Substitutions.xml")).Descendants("method")];
        Assert.NotEmpty(methods);
        Assert.Equal([], methods.Select(static method => method.Attribute("signature")!.Value).Where((signature, i) =>
            !SignaturesOf(typeof(ActorSystem).Assembly.GetType(methods[i].Parent!.Attribute("fullname")!.Value, throwOnError: true)!).Contains(signature)));
    }

    private static IEnumerable<string> SignaturesOf(Type type)
    {
        const BindingFlags All = BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance | BindingFlags.Static;
        return type.GetMembers(All).OfType<MethodBase>().Select(static method =>
            $"{(method as MethodInfo)?.ReturnType.FullName ?? "System.Void"} {method.Name}({string.Join(',', method.GetParameters().Select(static parameter => parameter.ParameterType.FullName))})");
    }

    private static bool IsKept(string name)
    {
        string outer = name.Split('+')[0];
        return Elements("type").Contains(outer) || Elements("namespace").Contains(outer[..outer.LastIndexOf('.')]);
    }

    private static IEnumerable<string> Elements(string kind) =>
        Elements(kind, Descriptors).Concat(Elements(kind, ProgramRoots));

    private static IEnumerable<string> Elements(string kind, string file) =>
        XDocument.Parse(Repository.Read(file)).Descendants(kind)
            .Select(static element => element.Attribute("fullname")!.Value);

    private static IEnumerable<string> NamedTypes(Assembly assembly)
    {
        foreach (string resource in assembly.GetManifestResourceNames().Where(static name => name.EndsWith(".conf", StringComparison.Ordinal)))
        {
            using var reader = new StreamReader(assembly.GetManifestResourceStream(resource)!);
            foreach (Match match in TypeName().Matches(reader.ReadToEnd()))
            {
                yield return match.Groups["type"].Value;
            }
        }
    }

    [GeneratedRegex(@"^[^#\r\n]*?""(?<type>Akka\.[\w.+]+),\s*Akka", RegexOptions.Multiline)]
    private static partial Regex TypeName();

    [GeneratedRegex(@"""(?<type>ActorEtcd\.[\w.+]+), *ActorEtcd\.(Backup|Server|Tools)""")]
    private static partial Regex OwnTypeName();
}
