#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Host.Config;

/// <summary>The configuration is invalid. The message is one line that names the setting and the problem.</summary>
/// <param name="exitCode">2 for an unparsable command line, as in etcd.</param>
public class ConfigException(string message, int exitCode = 1) : Exception(message)
{
    /// <summary>The exit code of etcd when its command line cannot be read.</summary>
    public const int Unreadable = 2;

    public int ExitCode => exitCode;
}
