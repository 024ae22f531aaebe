namespace ActorEtcd.Host.Tools.Platform;

/// <summary>
/// .NET looks for certificates below the user's home directory whenever it builds a chain, and fails if there is none. Containers often
/// run under a user id that has no entry in the password file.
/// </summary>
internal static class MissingHome
{
    public static void Replace()
    {
        if (!OperatingSystem.IsWindows() && string.IsNullOrEmpty(Environment.GetEnvironmentVariable("HOME")))
        {
            var home = Environment.GetFolderPath(Environment.SpecialFolder.UserProfile, Environment.SpecialFolderOption.DoNotVerify);
            Environment.SetEnvironmentVariable("HOME", home.Length > 0 ? home : "/");
        }
    }
}
