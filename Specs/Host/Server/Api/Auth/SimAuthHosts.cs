using System.Text;
using ActorEtcd.Auth;
using ActorEtcd.Host.Server.Api.Auth;
using ActorEtcd.Specs.Support;
using Microsoft.Extensions.Logging;

namespace ActorEtcd.Specs.Host.Server.Api.Auth;

/// <summary>
/// The hosts of a <see cref="SimAuthCluster"/>, each with files of its own. After each step, the running members have
/// had a few seconds.
/// </summary>
internal sealed class SimAuthHosts : IDisposable
{
    public const string Old
        = "{'prune': false, 'users': {'root': {'passwordFile': 'old'}, 'ci': {'roles': ['root']}}}";

    public const string New = "{'prune': true, 'users': {'root': {'passwordFile': 'new'}}}";

    private const int StepSeconds = 3;

    private readonly TempDir _dir = new();

    public SimAuthCluster Cluster { get; } = new(new Bcrypt(Bcrypt.CostMin));

    public AuthState Auth => Cluster.Auth;

    public string Path => _dir.Path;

    /// <summary>The users, each with that of the given passwords which works, such as "ci: root:old".</summary>
    public string Logins(params string[] passwords) => string.Join(' ', Auth.Users.Values.Select(user => $"{user.Name}:"
        + passwords.Concat(["old", "new"]).FirstOrDefault(one => Bcrypt.IsOf(user.PasswordHash, Utf8(one)))));

    public bool HasWarned(string text) => Cluster.Log.Has(LogLevel.Warning, text);

    public void Dispose() => _dir.Dispose();

    /// <summary>Each host begins with the password files "old" and "new", which hold their names.</summary>
    public string PathOf(int host, string name)
    {
        var folder = System.IO.Path.Combine(Path, $"{host}");
        if (!Directory.Exists(folder))
        {
            Directory.CreateDirectory(folder);
            Array.ForEach(["old", "new"], file => File.WriteAllText(System.IO.Path.Combine(folder, file), file));
        }

        return System.IO.Path.Combine(folder, name);
    }

    public string Write(int host, string name, string text)
    {
        File.WriteAllText(PathOf(host, name), text.Replace('\'', '"'));
        return PathOf(host, name);
    }

    public async Task StartAsync(string json, params int[] hosts)
    {
        foreach (var host in hosts)
        {
            await Cluster.StartAsync((ulong)host, Write(host, "auth.json", json));
            await Cluster.RefreshAsync(StepSeconds);
        }
    }

    /// <summary>Changes a file at all the hosts at once, without a restart.</summary>
    public Task SaveAsync(string name, string text, params int[] hosts)
    {
        Array.ForEach(hosts, host => Write(host, name, text));
        return Cluster.RefreshAsync(StepSeconds);
    }

    /// <summary>Stops all members, and gives the cluster these instead.</summary>
    public void Reconfigure(params ulong[] members)
    {
        Cluster.Running.Clear();
        Cluster.Members.Clear();
        Cluster.Members.AddRange(members);
    }

    private static byte[] Utf8(string text) => Encoding.UTF8.GetBytes(text);
}
