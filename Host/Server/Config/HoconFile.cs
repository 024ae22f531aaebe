using ActorEtcd.Host.Config;
using ActorEtcd.Host.Member.Compatibility;
using Akka.Configuration;

namespace ActorEtcd.Host.Server.Config;

/// <summary>The operator's HOCON file with actor system settings.</summary>
internal static class HoconFile
{
    /// <summary>Reads and validates the file; null if none is configured.</summary>
    /// <exception cref="ConfigException">The file is missing, is not valid HOCON, or has a removed key.</exception>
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
            var config = ConfigurationFactory.ParseString(
                text, static other => throw new FormatException($"include is not supported: copy the settings of {other} into this file."));
            RemovedKeys.Refuse(config);
            return text;
        }
        catch (Exception error)
        {
            // The HOCON parser's exception types are not public.
            throw new ConfigException($"--hocon-file {path}: {error.Message.ReplaceLineEndings(" ")}");
        }
    }
}
