using System.Text.RegularExpressions;
using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Tools.Init;
using Xunit;

namespace ActorEtcd.Specs.Host.Tools.Init;

/// <summary>
/// Random tasks on three copies of a folder, whose clocks differ by hours. All hosts but one go down and get old
/// settings back. The oracle knows only who made which key, and of which revocations that copy had heard.
/// </summary>
internal sealed partial class InitHistory(string home, int seed)
{
    private const string Steady = "m1";

    private readonly Random _random = new(seed);
    private readonly Copy[] _copies = [.. Enumerable.Range(0, 3).Select(at => new Copy($"{home}/copy{at}", at))];
    private readonly Dictionary<string, SimulatedHost> _hosts = [];
    private readonly Dictionary<string, CertificateFile> _certificates = [];
    private readonly Dictionary<string, HashSet<int>> _heardOfAtBirth = [];
    private readonly List<Holder> _revocations = [];
    private readonly HashSet<string> _revokedKeys = [];
    private readonly HashSet<string> _retiring = [];
    private readonly HashSet<string> _retired = [];
    private readonly List<string> _trace = [];
    private DateTimeOffset _now = DateTimeOffset.UtcNow.AddDays(-30);
    private HashSet<int> _inLedger = [];

    /// <returns>How often a host had to refuse a certificate, and to admit one.</returns>
    public (int Refused, int Admitted) Run(int steps)
    {
        var current = _copies[0];
        Init(current, "--member m1=m1 --member m2=m2");
        Init(current, "standby dr --member s1=s1");
        Init(current, "proxy edge=edge");
        foreach (string folder in "m1 m2 dr/s1 clients/edge".Split(' '))
        {
            AddHost(Path.GetFileName(folder), Path.Combine(current.Root, folder));
        }

        Array.ForEach(_copies[1..], copy => copy.Become(current));
        List<(int Refused, int Admitted)> counts = [];
        if (int.IsOddInteger(seed))
        {
            // As in a folder of 0.4.0: no file of statements, and a certificate that it does not record.
            Init(_copies[1], "client root");
            string[] files = Directory.GetFiles(current.Root, KnownRevocations.FileName, SearchOption.AllDirectories);
            Array.ForEach(files, File.Delete);
            Revoke(current, Holder.Root, "revoke root");
            counts.Add(Check(Steady));
        }

        for (int step = 0; step < steps; step++)
        {
            var copy = _random.Next(3) == 0 ? Pick(_copies) : current;
            current = Step(copy) ? copy : current;
            counts.Add(Check(Pick([.. _hosts.Keys])));
        }

        counts.AddRange(_hosts.Keys.Select(Check));
        return (counts.Sum(static one => one.Refused), counts.Sum(static one => one.Admitted));
    }

    [GeneratedRegex(@"init pack '?(?<folder>[^'\n]+?)'? \S+ (?<parts>\S+) \| ssh root@(?<host>\S+)")]
    private static partial Regex PrintedCopy();

    [GeneratedRegex(@"\(for parts in (?<rounds>[^;]+); do(?<body>.+?)done;", RegexOptions.Singleline)]
    private static partial Regex PrintedLoop();

    private static string Unroll(Match loop) => string.Concat(loop.Groups["rounds"].Value.Split(' ')
        .Select(parts => loop.Groups["body"].Value.Replace("$parts", parts, StringComparison.Ordinal)));

    private T Pick<T>(params T[] all) => all[_random.Next(all.Length)];

    private void AddHost(string name, string folder) => _hosts[name] = new(Path.Combine(home, name), folder);

    /// <returns>Whether the hosts took files from the copy.</returns>
    private bool Step(Copy copy)
    {
        string fresh = $"n{_trace.Count}";
        switch (_random.Next(20))
        {
            case < 3:
                Init(Pick(_copies), $"client {Pick("app", "app --password-login", "root")}");
                return false;
            case < 7:
                var holder = Pick(Holder.Root, Holder.Root, new("app", false), new(Pick("m1", "m2", "s1"), true));
                return Revoke(copy, holder, $"revoke {holder}");
            case 7:
                return Revoke(copy, new("m2", IsMember: true), $"replace m2={fresh}");
            case < 10:
                return Follow(copy, Init(copy, Pick("renew", $"member {fresh}={fresh}")));
            case < 14:
                return Rotate(copy);
            case 14:
                var target = Pick([.. _copies.Where(one => one != copy)]);
                _trace.Add($"copy {target.Number} becomes copy {copy.Number}");
                target.Become(copy);
                return false;
            case 15:
                _trace.Add($"copy {copy.Number} adopts the ledger");
                File.AppendAllText($"{copy.Root}/ca/ledger.txt", File.ReadAllText(_hosts[Steady].Ledger));
                copy.HeardOf.UnionWith(_inLedger);
                return false;
            default:
                var (name, host) = Pick([.. _hosts.Where(static one => one.Key != Steady)]);
                var fault = Pick<Action>(host.IsUp ? host.Stop : host.Start, host.PutBack, host.PutBack, host.BackUp);
                _trace.Add($"{name}: {fault.Method.Name}");
                fault();
                return false;
        }
    }

    private bool Revoke(Copy copy, Holder holder, string task)
    {
        string[] earlier = [.. _certificates.Values.Where(one => one.Holder == holder).Select(one => one.PublicKey)];
        bool succeeded = Follow(copy, Init(copy, task, holder));
        _revokedKeys.UnionWith(succeeded ? earlier : []);

        // The documented limit: two revocations are further apart than the clocks.
        _now = _now.AddHours(_copies.Length);
        return succeeded;
    }

    private bool Rotate(Copy copy)
    {
        string phase = "trust issue retire".Split(' ')[copy.Phase % 3];
        string[] old = phase == "retire" ? copy.Leaving : [];
        if (phase == "trust")
        {
            var authorities = TrustKind.Both.Select(kind => CertificateFile.Read($"{copy.Root}/ca/{kind.Bundle}"));
            copy.Leaving = [.. authorities.Select(static one => one.Issuer)];
        }

        _retiring.UnionWith(old);
        bool succeeded = Follow(copy, Init(copy, $"rotate {phase}"), needsAll: true);
        _retired.UnionWith(succeeded ? old : []);
        copy.Phase += succeeded ? 1 : 0;
        return succeeded;
    }

    private string? Init(Copy copy, string task, Holder? revoked = null)
    {
        _trace.Add($"copy {copy.Number}: {task}");
        string printed;
        try
        {
            printed = InitCommand.Run([.. task.Split(' '), "--out", copy.Root], _now.AddHours(copy.Number));
        }
        catch (ConfigException refusal)
        {
            _trace.Add($"  {refusal.Message}");
            return null;
        }

        if (revoked is not null)
        {
            copy.HeardOf.Add(_revocations.Count);
            _revocations.Add(revoked);
        }

        foreach (var one in new TrustDomain(copy.Root, _now, days: 1).Certificates())
        {
            _certificates.TryAdd(one.Serial, one);
            _heardOfAtBirth.TryAdd(one.PublicKey, [.. copy.HeardOf]);
        }

        return printed;
    }

    // Nobody gives the proxy its files, and only a rotation waits for a host that is down.
    private bool Follow(Copy copy, string? printed, bool needsAll = false)
    {
        bool succeeded = printed is not null;
        var lines = PrintedCopy().Matches(PrintedLoop().Replace(printed ?? "", Unroll));
        Assert.Equal(succeeded, lines.Count > 0);
        foreach (var line in lines.Select(static line => line.Groups))
        {
            var (folder, parts, name) = (line["folder"].Value, line["parts"].Value.Split(','), line["host"].Value);
            if (parts is [HostCommands.WholeFolder] && succeeded)
            {
                AddHost(name, folder);
            }
            else if (_hosts.GetValueOrDefault(name) is not { IsUp: true } host)
            {
                succeeded &= !needsAll;
            }
            else if (succeeded || !needsAll)
            {
                bool isTaken = host.Receive(folder, parts);
                _inLedger = isTaken && name == Steady ? [.. copy.HeardOf] : _inLedger;
                succeeded &= isTaken;
            }
        }

        _trace.Add(succeeded ? "  done" : "  not done");
        return succeeded;
    }

    private (int Refused, int Admitted) Check(string name)
    {
        if (_hosts[name] is not { IsUp: true } host)
        {
            return default;
        }

        _hosts[Steady].LearnFrom(host);
        if (name == Steady || host.LearnFrom(_hosts[Steady]))
        {
            host.MustRefuse.UnionWith(_certificates.Values.Where(one => IsRevoked(one) && host.Trusts(one)));
        }

        CertificateFile[] valid = [.. _certificates.Values.Where(one => IsUntouched(one) && host.Trusts(one))];
        Expect(host.MustRefuse.Where(host.Admits), "admits");
        Expect(valid.Where(one => !host.Admits(one)), "refuses");
        return (host.MustRefuse.Count, valid.Length);

        void Expect(IEnumerable<CertificateFile> wrong, string verb)
        {
            if (wrong.FirstOrDefault() is { } one)
            {
                Assert.Fail($"seed {seed}: {name} {verb} {one.Location} {one.Serial}\n{string.Join('\n', _trace)}");
            }
        }
    }

    private bool IsRevoked(CertificateFile one)
        => _revokedKeys.Contains(one.PublicKey) || _retired.Contains(one.Issuer);

    // A key from a copy that missed a revocation of its holder counts as older than that revocation.
    private bool IsUntouched(CertificateFile one) => !_retiring.Contains(one.Issuer) && _revocations.Index()
        .All(revocation => revocation.Item != one.Holder || _heardOfAtBirth[one.PublicKey].Contains(revocation.Index));

    private sealed class Copy(string root, int number)
    {
        public string Root => root;

        public int Number => number;

        public HashSet<int> HeardOf { get; private set; } = [];

        public int Phase { get; set; }

        public string[] Leaving { get; set; } = [];

        public void Become(Copy other)
        {
            SimulatedHost.CopyFolder(other.Root, root);
            (HeardOf, Phase, Leaving) = ([.. other.HeardOf], other.Phase, other.Leaving);
        }
    }
}
