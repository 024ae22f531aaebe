using System.Text;
using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Persistence;

namespace ActorEtcd.Host.Server.Api.Auth;

/// <summary>The password of a declared user. While its file is unusable, the last valid password stays.</summary>
internal sealed class PasswordFile(string path)
{
    private SecretFile? _file;

    /// <summary>Null until the file has had a valid password.</summary>
    public string? Password { get; private set; }

    /// <summary>Why the last <see cref="Refresh"/> found no valid password; null if it did.</summary>
    public string? Problem { get; private set; }

    public bool IsPipe => _file is { IsPipe: true };

    public void Refresh()
    {
        try
        {
            // Otherwise the last content would hide that a new password cannot be read.
            _file = _file is { IsPipe: true } ? _file : new SecretFile(path);
            var text = _file.ReadText();
            Problem = ProblemOf(text);
            Password = Problem is null ? text : Password;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            Problem = FileFailure.Of(failure, path);
        }
    }

    // The decoder turns invalid bytes into the replacement character.
    private string? ProblemOf(string text) => Encoding.UTF8.GetByteCount(text) switch
    {
        _ when text.Contains('\uFFFD', StringComparison.Ordinal) => $"the password in {path} must be UTF-8 text",
        0 or > Bcrypt.PasswordBytesMax => $"the password in {path} must have 1 to {Bcrypt.PasswordBytesMax} bytes",
        _ => null,
    };
}
