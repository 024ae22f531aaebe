using System.Text;

namespace ActorEtcd.Host.Server.Api.Auth;

/// <summary>The password of a declared user. While its file is unusable, the last valid password stays.</summary>
internal sealed class PasswordFile(string path)
{
    private readonly WatchedFile _file = new(path);

    /// <summary>Null until the file has had a valid password.</summary>
    public string? Password { get; private set; }

    /// <summary>Why the last <see cref="Refresh"/> found no valid password; null if it did.</summary>
    public string? Problem { get; private set; }

    public bool IsPipe => _file.IsPipe;

    public void Refresh()
    {
        var (text, problem) = _file.Read();
        Problem = problem ?? ProblemOf(text!);
        Password = Problem is null ? text : Password;
    }

    // The decoder turns invalid bytes into the replacement character, and unmarked UTF-16 has zero bytes.
    private string? ProblemOf(string text) => Encoding.UTF8.GetByteCount(text) switch
    {
        _ when text.AsSpan().ContainsAny('\uFFFD', '\0') => $"the password in {_file.Path} must be UTF-8 text",
        0 or > Bcrypt.PasswordBytesMax
            => $"the password in {_file.Path} must have 1 to {Bcrypt.PasswordBytesMax} bytes",
        _ => null,
    };
}
