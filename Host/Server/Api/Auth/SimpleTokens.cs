using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Globalization;
using System.Security.Cryptography;
using ActorEtcd.Auth;

namespace ActorEtcd.Host.Server.Api.Auth;

/// <summary>
/// Random tokens that every member keeps for a while after their last use: letters, a dot, and the index of the log
/// entry that brought them (etcd: <c>auth/simple_token.go</c>). They do not outlive the process.
/// <para>
/// A member may apply that entry long after the login. So a token's time begins at most two intervals after the last report that
/// precedes its entry, and without such a report the token is ignored.
/// </para>
/// </summary>
internal sealed class SimpleTokens(TimeSpan ttl, TimeProvider clock) : IAuthTokens, ICommitObserver
{
    private const string Letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
    private const int PrefixLength = 16;

    private static readonly TimeSpan SweepInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan IntervalMax = TimeSpan.FromSeconds(30);

    private readonly ConcurrentDictionary<string, Held> _tokens = new(StringComparer.Ordinal);
    private long _sweptAt = clock.GetTimestamp();

    /// <summary>The entries after each index were committed after its timestamp. Oldest first.</summary>
    private volatile ImmutableList<(long Index, long At)> _reports = [];

    public TimeSpan Interval { get; } = TimeSpan.FromTicks(Math.Min(ttl.Ticks / 10, IntervalMax.Ticks));

    /// <summary>The number of stored tokens.</summary>
    public int Count => _tokens.Count;

    public string NewPrefix() => RandomNumberGenerator.GetString(Letters, PrefixLength);

    public string Sign(string user, ulong authRevision) => string.Empty;

    public AuthInfo? Find(string token, ulong authRevision)
    {
        if (!_tokens.TryGetValue(token, out var held) || clock.GetElapsedTime(held.UsedAt) > ttl)
        {
            return null;
        }

        held.UsedAt = clock.GetTimestamp();
        return held.InfoAt(authRevision);
    }

    /// <summary>The user that a token was issued to, without renewing it or checking its expiry.</summary>
    public string? OwnerOf(string token) => _tokens.TryGetValue(token, out var held) ? held.User : null;

    public long IndexOf(string token)
    {
        var dot = token.IndexOf('.', StringComparison.Ordinal);
        return long.TryParse(token.AsSpan(dot + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var index) ? index : 0;
    }

    public void Assign(string token, string user)
    {
        var index = IndexOf(token);
        var reports = _reports;
        if (reports.FindLastIndex(report => report.Index < index) is >= 0 and var last)
        {
            Sweep();
            _tokens[token] = new Held(user) { UsedAt = Math.Min(clock.GetTimestamp(), reports[last].At + TicksOf(2 * Interval)) };
        }
    }

    public void CommittedAtMost(long index, TimeSpan age)
    {
        var kept = _reports.RemoveAll(report => clock.GetElapsedTime(report.At) - (2 * Interval) > ttl);
        _reports = kept.Add((index, clock.GetTimestamp() - TicksOf(age)));
    }

    public void Invalidate(string user) => Remove(held => held.User == user);

    public void Clear() => _tokens.Clear();

    // The node has restarted within the process, perhaps with another log.
    public void PassOver(long index) => _reports = [];

    private long TicksOf(TimeSpan time) => (long)(time.TotalSeconds * clock.TimestampFrequency);

    // Only authentication adds tokens, so expired ones are removed then.
    private void Sweep()
    {
        if (clock.GetElapsedTime(_sweptAt) >= SweepInterval)
        {
            _sweptAt = clock.GetTimestamp();
            Remove(held => clock.GetElapsedTime(held.UsedAt) > ttl);
        }
    }

    private void Remove(Func<Held, bool> isToGo)
    {
        foreach (var (token, held) in _tokens)
        {
            if (isToGo(held))
            {
                _tokens.TryRemove(token, out _);
            }
        }
    }

    private sealed class Held(string user)
    {
        private long _usedAt;
        private volatile AuthInfo? _info;

        public string User { get; } = user;

        public long UsedAt
        {
            get => Volatile.Read(ref _usedAt);
            set => Volatile.Write(ref _usedAt, value);
        }

        /// <summary>The same object for as long as users and roles stay as they are.</summary>
        public AuthInfo InfoAt(ulong authRevision)
        {
            var info = _info;
            return info?.Revision == authRevision ? info : _info = new AuthInfo(User, authRevision);
        }
    }
}
