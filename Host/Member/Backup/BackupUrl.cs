namespace ActorEtcd.Host.Member.Backup;

/// <summary>Where an archive is: a directory, or a prefix in an S3 bucket. It holds no secrets.</summary>
/// <param name="Bucket">Null for a directory.</param>
/// <param name="Path">The absolute directory, or the prefix, which is empty or ends in a slash.</param>
internal sealed record BackupUrl(string? Bucket, string Path)
{
    private const string Expected = "expected file:///directory or s3://bucket/prefix";

    /// <summary>The server of an S3-compatible service.</summary>
    public string? Endpoint { get; init; }

    public string? Region { get; init; }

    /// <summary>Whether the bucket is named in the path instead of the host name; null chooses by the endpoint.</summary>
    public bool? IsPathStyle { get; init; }

    /// <summary>Also accepts a plain path. The refusal never quotes the text, which may hold a password by mistake.</summary>
    /// <returns>Null if the text is invalid.</returns>
    public static BackupUrl? Parse(string text, out string? refusal)
    {
        try
        {
            refusal = null;
            return text.Trim().Split("://", 2) switch
            {
                [var scheme, var rest] when scheme.Equals("s3", StringComparison.OrdinalIgnoreCase) => OfBucket(rest),
                [var scheme, var rest] when scheme.Equals("file", StringComparison.OrdinalIgnoreCase) => OfFileUrl(rest),
                [{ Length: > 0 } path] when path.IndexOf(':', StringComparison.Ordinal) is -1 or 1 || path[0] is '/' or '.' => OfDirectory(path),
                _ => throw new FormatException(Expected),
            };
        }
        catch (Exception invalid) when (invalid is FormatException or ArgumentException)
        {
            refusal = invalid.Message;
            return null;
        }
    }

    public override string ToString() => Bucket is null ? $"file://{Path}" : $"s3://{Bucket}/{Path.TrimEnd('/')}";

    private static BackupUrl OfDirectory(string path) => new(null, System.IO.Path.TrimEndingDirectorySeparator(System.IO.Path.GetFullPath(path)));

    private static BackupUrl OfFileUrl(string rest)
    {
        var path = Uri.UnescapeDataString(rest.StartsWith("localhost/", StringComparison.OrdinalIgnoreCase) ? rest["localhost".Length..] : rest);

        // Windows spells a drive as file:///C:/directory.
        path = path is ['/', _, ':', ..] && System.IO.Path.IsPathFullyQualified(path[1..]) ? path[1..] : path;
        return System.IO.Path.IsPathFullyQualified(path)
            ? OfDirectory(path)
            : throw new FormatException("a file URL needs an absolute path, with three slashes: file:///directory");
    }

    private static BackupUrl OfBucket(string rest)
    {
        var parts = rest.Split('?', 2);
        var names = parts[0].Split('/', StringSplitOptions.RemoveEmptyEntries);
        if (names.Length == 0 || parts[0][0] == '/' || !names[0].All(static c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_'))
        {
            throw new FormatException(
                "expected a bucket name after s3://; give a server as ?endpoint=https://host:port, and credentials as AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
        }

        var url = new BackupUrl(names[0], string.Concat(names.Skip(1).Select(static name => Uri.UnescapeDataString(name) + '/')));
        return parts.Skip(1).SelectMany(static query => query.Split('&', StringSplitOptions.RemoveEmptyEntries)).Aggregate(url, WithOption);
    }

    private static BackupUrl WithOption(BackupUrl url, string option)
    {
        var parts = option.Split('=', 2);
        var value = Uri.UnescapeDataString(parts.ElementAtOrDefault(1) ?? "");
        return parts[0].ToLowerInvariant() switch
        {
            "endpoint" => Uri.TryCreate(value, UriKind.Absolute, out var endpoint) && endpoint is { Scheme: "http" or "https", UserInfo: "" }
                ? url with { Endpoint = value }
                : throw new FormatException("endpoint must be an http or https URL without credentials"),
            "region" => value.Length > 0 ? url with { Region = value } : throw new FormatException("region is empty"),
            "path-style" => bool.TryParse(value, out var isOn) ? url with { IsPathStyle = isOn } : throw new FormatException("path-style must be true or false"),
            _ => throw new FormatException("an s3 URL takes only the options endpoint, region and path-style"),
        };
    }
}
