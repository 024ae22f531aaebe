using System.Text.RegularExpressions;
using ActorEtcd.Host.Config;
using Akka.Configuration;

namespace ActorEtcd.Host.Server.Config;

/// <summary>The operator's HOCON file with actor system settings.</summary>
internal static partial class HoconFile
{
    private static readonly string[] Assemblies = ["ActorEtcd.Core", "ActorEtcd.Storage", "ActorEtcd.Member"];

    /// <summary>Reads and validates the file; null if none is configured.</summary>
    /// <exception cref="ConfigException">The file is missing or is not valid HOCON.</exception>
    public static string? Read(string? path)
    {
        if (path is null)
        {
            return null;
        }

        var text = TextFile.Read(path);
        try
        {
            HoconNesting.Check(text);
            ConfigurationFactory.ParseString(
                text, static other => throw new FormatException($"include is not supported: copy the settings of {other} into this file."));
            return FacadeTypeName().Replace(text, WithCurrentAssembly);
        }
        catch (Exception error)
        {
            // The HOCON parser's exception types are not public.
            throw new ConfigException($"--hocon-file {path}: {error.Message.ReplaceLineEndings(" ")}");
        }
    }

    // The facade assemblies do not resolve in the NativeAOT program, so the type names of 0.1.0 are translated here.
    private static string WithCurrentAssembly(Match name) => Assemblies
        .Select(assembly => $"{name.Groups[1].Value}, {assembly}")
        .FirstOrDefault(static current => Type.GetType(current) is not null, name.Value);

    [GeneratedRegex(@"\b(ActorEtcd\.[\w.+]+), *ActorEtcd\.(?:Actors|Persistence)(?![\w.])")]
    private static partial Regex FacadeTypeName();
}
