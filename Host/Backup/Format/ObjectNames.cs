using System.Globalization;
using System.Security.Cryptography;
using System.Text.RegularExpressions;
using ActorEtcd.Host.Backup.Targets;

namespace ActorEtcd.Host.Backup.Format;

/// <summary>The names in an archive; <c>docs/internals/backup.md</c> has the layout. Names that do not fit it are ignored.</summary>
internal static partial class ObjectNames
{
    public const string HeaderSuffix = FileTarget.HeaderSuffix;
    public const string BaseSuffix = ".base";
    public const string EndSuffix = ".end";
    public const string PrunedSuffix = FileTarget.PrunedSuffix;
    public const string KeptSuffix = FileTarget.KeptSuffix;
    public const string ReleasedSuffix = FileTarget.ReleasedSuffix;

    private const int SequenceDigits = 9;
    private const int IdDigits = 12;
    private const int RunLength = SequenceDigits + 1 + IdDigits;

    public static string NewId() => RandomNumberGenerator.GetHexString(IdDigits, lowercase: true);

    public static string DirectoryPrefix(ulong clusterId) => string.Create(CultureInfo.InvariantCulture, $"{clusterId:x16}-");

    public static bool IsDirectory(string listed) => DirectoryName().IsMatch(listed);

    /// <summary>A run's name sorts after its parent's.</summary>
    public static string NewRun(string? parent, string id) =>
        string.Create(CultureInfo.InvariantCulture, $"{(parent is null ? 0 : SequenceOf(parent)) + 1:d9}-{id}");

    public static long SequenceOf(string run) => long.Parse(run.AsSpan(0, SequenceDigits), CultureInfo.InvariantCulture);

    public static string IdOf(string run) => run[^IdDigits..];

    /// <summary>The run that the listed name of a header, base, marker or piece begins with.</summary>
    public static string? RunOf(string listed) => RunName().IsMatch(listed) ? listed[..RunLength] : null;

    /// <summary>The marker by which an operator accepts the incident that the directory began with.</summary>
    public static string Acceptance(string directory) => $"{directory}/accepted";

    public static string Runs(string directory) => $"{directory}/runs/";

    public static string OfRun(string directory, string run, string suffix) => $"{Runs(directory)}{run}{suffix}";

    public static string Logs(string directory) => $"{directory}/log/";

    public static string Log(string directory, string run) => $"{Logs(directory)}{run}/";

    public static string OfLog(string directory, string run, long first, long last) =>
        string.Create(CultureInfo.InvariantCulture, $"{Log(directory, run)}{first:d18}-{last:d18}");

    public static (long First, long Last)? RangeOf(string listed) => LogName().IsMatch(listed)
        ? (long.Parse(listed.AsSpan(0, 18), CultureInfo.InvariantCulture), long.Parse(listed.AsSpan(19), CultureInfo.InvariantCulture))
        : null;

    public static string Pieces(string directory) => $"{directory}/segments/";

    /// <summary>A piece is named by the run that uploaded it and by its content.</summary>
    public static string Piece(string run, string hash) => $"{run}-{hash}";

    public static string HashOf(string piece) => piece[RunLength..].TrimStart('-');

    [GeneratedRegex(@"^[0-9a-f]{16}-[0-9a-f]{12}/\z")]
    private static partial Regex DirectoryName();

    [GeneratedRegex("^[0-9]{9}-[0-9a-f]{12}")]
    private static partial Regex RunName();

    [GeneratedRegex(@"^[0-9]{18}-[0-9]{18}\z")]
    private static partial Regex LogName();
}
