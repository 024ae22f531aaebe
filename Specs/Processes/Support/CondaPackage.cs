using System.Diagnostics;
using ActorEtcd.Specs.Support;

namespace ActorEtcd.Specs.Processes.Support;

/// <summary>Programs from conda-forge for the long specs. Each package is installed below <c>.cache</c> on first use.</summary>
internal static class CondaPackage
{
    private static readonly Lock Installing = new();

    /// <param name="package">The name, optionally with a version: <c>kubernetes-server=1.34</c>.</param>
    /// <returns>The path of one of the package's programs.</returns>
    public static string Program(string package, string name)
    {
        var prefix = Path.Combine(Repository.Root, ".cache", "conda", package.Replace('=', '-'));
        var program = Path.Combine(prefix, "bin", name);
        lock (Installing)
        {
            if (!File.Exists(program))
            {
                using var install = Process.Start("micromamba", ["create", "-y", "-q", "-p", prefix, "-c", "conda-forge", package]);
                install.WaitForExit();
            }
        }

        return File.Exists(program) ? program : throw new InvalidOperationException($"micromamba did not install {name} from {package}");
    }
}
