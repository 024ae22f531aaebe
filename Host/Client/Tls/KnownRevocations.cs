using System.Collections.Immutable;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using ActorEtcd.Host.Config;
using ActorEtcd.Persistence.Files;
using ActorEtcd.Persistence.Platform;

namespace ActorEtcd.Host.Client.Tls;

/// <summary>
/// Every <see cref="RevocationStatement"/> that a member or proxy has seen: beside its CA files, in its data directory
/// or at a member. The set only grows, so no outdated file lets a key in again.
/// </summary>
internal sealed class KnownRevocations
{
    public const string FileName = "revocations.txt";

    private readonly string[] _bundles;
    private readonly string? _memory;
    private readonly string[] _files;
    private ImmutableHashSet<RevocationStatement> _all = [];
    private volatile string _parsed = "";

    private KnownRevocations(string[] bundles, string? dataDirectory)
    {
        _bundles = bundles;
        _memory = dataDirectory is null ? null : Path.Combine(dataDirectory, "fixtures", FileName);
        var paths = bundles.Select(static bundle => Path.Combine(Path.GetDirectoryName(bundle)!, FileName));
        _files = [.. paths.Union(_memory is null ? [] : [_memory])];
    }

    public string Text => RevocationStatement.TextOf(Current());

    /// <summary>Null unless one of the CA files has a CA of <c>init</c>.</summary>
    /// <param name="dataDirectory">Null for a process that keeps nothing.</param>
    public static KnownRevocations? For(string? dataDirectory, params TlsFiles?[] listeners)
    {
        string[] bundles = [.. listeners.Select(static one => one?.TrustedAuthorities).OfType<string>()];
        return bundles.SelectMany(AuthoritiesIn).Any() ? new(bundles, dataDirectory) : null;
    }

    /// <exception cref="TlsRefusedException">The certificate is revoked.</exception>
    public void Check(X509Certificate2 certificate, X509Certificate2 authority)
    {
        if (!IsOfInit(authority) || Current() is not { IsEmpty: false } all)
        {
            return;
        }

        var holder = Holder.Of(certificate.SubjectName);
        var (scope, generation) = (RevocationStatement.ScopeOf(holder), KeyGeneration.Of(certificate.SerialNumber));
        if (all.FirstOrDefault(one => Covers(one) && one.IsSignedBy(authority)) is { } statement)
        {
            var cause = statement.Scope == scope
                ? $"its key, or the folder that made it, is from before 'init revoke {holder}'"
                : "'init rotate' has retired its CA";
            throw new TlsRefusedException($"transport: certificate revoked ({certificate.Subject}): {cause}");
        }

        bool Covers(RevocationStatement one)
            => one.Scope == RevocationStatement.Everyone || (one.Scope == scope && generation < one.Generation);
    }

    /// <summary>Takes from another's <see cref="Text"/> what a trusted CA has signed.</summary>
    /// <returns>The number of new statements.</returns>
    public int Learn(string text)
    {
        RevocationStatement[] unknown = [.. RevocationStatement.AllIn(text).Except(Current())];
        X509Certificate2[] authorities = unknown.Length == 0 ? [] : [.. _bundles.SelectMany(AuthoritiesIn)];
        RevocationStatement[] signed = [.. unknown.Where(one => authorities.Any(one.IsSignedBy))];
        Add(signed);
        return signed.Length;
    }

    /// <summary>Writes the set to the data directory. Only one caller may do so at a time.</summary>
    /// <exception cref="IOException">That has failed, or a file of statements could not be read.</exception>
    public void Remember()
    {
        if (_memory is not null && Text is var text && text != Read(_memory))
        {
            DurableFiles.CreateDirectory(Path.GetDirectoryName(Path.GetFullPath(_memory))!);
            var temporary = _memory + DurableFiles.TemporaryExtension;
            using (var file = OwnerOnly.CreateFile(temporary))
            {
                file.Write(Encoding.ASCII.GetBytes(text));
                DurableFiles.Fsync(file);
            }

            DurableFiles.Rename(temporary, _memory);
        }

        // A handshake goes on without an unreadable file, so it is reported from here.
        Array.ForEach(_files, static file => Read(file));
    }

    private static bool IsOfInit(X509Certificate2 authority)
        => authority.Subject.Split(' ') is ["CN=ActorEtcd", "client" or "peer", "CA", ..];

    private static IEnumerable<X509Certificate2> AuthoritiesIn(string bundle)
    {
        try
        {
            return CertificateFiles.ReadAuthorities(bundle).Where(IsOfInit);
        }
        catch (ConfigException)
        {
            // The listener that uses the file reports this.
            return [];
        }
    }

    private static string Read(string path) => File.Exists(path) ? File.ReadAllText(path) : "";

    private static string ReadIfPossible(string path)
    {
        try
        {
            return Read(path);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }

    private void Add(RevocationStatement[] statements)
        => ImmutableInterlocked.Update(ref _all, all => all.Union(statements));

    private ImmutableHashSet<RevocationStatement> Current()
    {
        if (string.Join('\n', _files.Select(ReadIfPossible)) is var text && text != _parsed)
        {
            // Also those of CAs that are not trusted now, because an outdated CA file may come back.
            Add([.. RevocationStatement.AllIn(text)]);
            _parsed = text;
        }

        return Volatile.Read(ref _all);
    }
}
