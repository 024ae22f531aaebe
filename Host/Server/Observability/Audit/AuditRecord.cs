using System.Globalization;
using System.Net;

namespace ActorEtcd.Host.Server.Observability.Audit;

/// <summary>What is known about one request. The guard and the handler fill it in while the request runs.</summary>
/// <param name="address">Null for a Unix socket.</param>
internal sealed class AuditRecord(string operation, EndPoint? address)
{
    /// <summary>The detail that is true for a request that only checks.</summary>
    public const string DryRun = "dry_run";

    private bool? _isPasswordValid;

    public string Operation => operation;

    public EndPoint? Address => address;

    /// <summary>Empty for an anonymous caller. For a failed login, the name that was tried.</summary>
    public string User { get; set; } = string.Empty;

    public List<AuditKey> Keys { get; } = [];

    /// <summary>Other things that the request names, such as a role or a member.</summary>
    public List<(string Name, object? Value)> Details { get; } = [];

    /// <summary>The store's revision after the request, or the v2 store's index; 0 if there is none.</summary>
    public long Revision { get; set; }

    public AuditOutcome Outcome { get; set; }

    /// <summary>Whether the request names more than the record does.</summary>
    public bool IsTruncated { get; set; }

    public string? Error { get; set; }

    /// <summary>The first response, to take the revision from. It is never written.</summary>
    public object? Response { get; set; }

    /// <summary>Whether an HTTP request came with a password that no API accepted.</summary>
    public bool HasWrongPassword => _isPasswordValid == false;

    public static string Hex(ulong id) => id.ToString("x", CultureInfo.InvariantCulture);

    /// <summary>Notes a check of an HTTP request's password, which may be a v2 or a v3 user's.</summary>
    public void LoggedIn(string user, bool isValid)
    {
        User = user;
        _isPasswordValid = isValid || _isPasswordValid == true;
    }
}
