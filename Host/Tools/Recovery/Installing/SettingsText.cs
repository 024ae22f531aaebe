using System.Text;
using ActorEtcd.Host.Member.Runtime;
using ActorEtcd.Host.Tools.Init;

namespace ActorEtcd.Host.Tools.Recovery.Installing;

/// <summary>A file of <c>NAME=VALUE</c> lines, such as <c>etcd.conf</c>. The last line for a name counts.</summary>
internal sealed class SettingsText(IEnumerable<string> lines)
{
    public const string FileName = "etcd.conf";

    private readonly string[] _lines = [.. lines];

    public IEnumerable<string> Names => _lines.Select(NameIn).OfType<string>().Distinct();

    /// <summary>Null if the variable is missing or empty.</summary>
    public string? this[string name]
        => _lines.LastOrDefault(line => NameIn(line) == name)?.Split('=', 2)[1].Trim().Trim('"', '\'') is [_, ..] value
            ? value
            : null;

    public static SettingsText Read(string path) => new(File.Exists(path) ? File.ReadAllLines(path) : []);

    public static SettingsText Decode(byte[] content) => new(Encoding.UTF8.GetString(content).Split('\n'));

    /// <summary>Turns the variables that the heir does not inherit into comments.</summary>
    public SettingsText For(Heirs heir)
        => new(_lines.Select(line => NameIn(line) is { } name && !Inheritance.Passes(name, heir) ? $"#{line}" : line));

    public byte[] Encode() => Encoding.UTF8.GetBytes(string.Join('\n', _lines) + "\n");

    private static string? NameIn(string line)
        => line.TrimStart().Split('=', 2) is [[not ('#' or ';'), ..] name, _] ? name.TrimEnd() : null;
}
