namespace ActorEtcd.Host.Server.Api.Auth;

/// <summary>Remembers bcrypt's results for the declared passwords, because a member plans every second.</summary>
internal sealed class PasswordHashes(Bcrypt bcrypt)
{
    private readonly Dictionary<KeyValuePair<string, string>, Results> _results = [];

    /// <summary>The first of the hashes that is of the user's password, or else a new one.</summary>
    public async Task<Bytes> OfAsync(KeyValuePair<string, string> login, IEnumerable<Bytes?> hashes)
    {
        var results = _results.TryGetValue(login, out var known) ? known : _results[login] = new();
        foreach (var hash in hashes.OfType<Bytes>())
        {
            if (!results.Matches.TryGetValue(hash, out var matches))
            {
                results.Matches[hash] = matches = await bcrypt.IsOfAsync(hash, login.Value);
            }

            if (matches)
            {
                return hash;
            }
        }

        if (results.Own.IsEmpty)
        {
            results.Own = await bcrypt.HashAsync(login.Value);
            results.Matches[results.Own] = true;
        }

        return results.Own;
    }

    public void KeepOnly(IEnumerable<KeyValuePair<string, string>> logins)
    {
        foreach (var login in _results.Keys.Except(logins).ToArray())
        {
            _results.Remove(login);
        }
    }

    private sealed class Results
    {
        public Dictionary<Bytes, bool> Matches { get; } = [];

        public Bytes Own { get; set; } = Bytes.Empty;
    }
}
