using System.Collections.Immutable;
using ActorEtcd.Apply;
using ActorEtcd.Auth;
using ActorEtcd.Host.Member.Import;
using ActorEtcd.Host.Server.Api.Auth;
using ActorEtcd.Host.Tools.Recovery.Sources;
using ActorEtcd.Host.Tools.Restore;
using ActorEtcd.Log;
using ActorEtcd.Messages;
using ActorEtcd.Persistence.Bbolt;
using ActorEtcd.Specs.Persistence.Support;
using ActorEtcd.Store;
using Xunit;
using Grants = System.Collections.Immutable.ImmutableSortedDictionary<string, string>;

namespace ActorEtcd.Specs.Host.Server.Api.Auth;

/// <summary>
/// Three hosts whose files are updated late or never, and which restart, are replaced, restored and rolled back, while
/// an operator also changes users by hand. After each step, access must be that of the <see cref="AccessModel"/>,
/// also through the streams that were opened before.
/// </summary>
internal sealed class AccessHistory(string directory, int seed)
{
    private const string Placeholder = "<no value>";
    private const int DeletesUser = 0;
    private const int DeletesRole = 2;

    private static readonly string[] UserNames = ["app", "ci"];
    private static readonly string[] RoleNames = ["r", "s"];
    private static readonly string[] Ranges = ["key a", "prefix a", "prefix b"];
    private static readonly string[] Accesses = ["read", "write", "readwrite"];
    private static readonly string[] Keys = ["a", "ab", "b"];
    private static readonly string[] Passwords = ["p1", "p2", "p3", "p4"];

    private readonly Random _random = new(seed);
    private readonly SimAuthCluster _cluster = new(new PlainHasher());
    private readonly List<ModelFile> _files = [];
    private readonly List<string> _trace = [];
    private readonly Dictionary<string, AccessGrant> _streams = [];
    private Machine[] _hosts = [];
    private AccessModel _model = new();
    private ImmutableHashSet<string> _addedByHand = [];
    private (AccessModel Model, ImmutableHashSet<string> AddedByHand)? _saved;
    private ulong _lastId = 3;

    public int StaleStarts { get; private set; }

    public int EndedStreams { get; private set; }

    private string SnapshotPath => Path.Combine(directory, "snapshot");

    private IEnumerable<string> CurrentUsers => _files.First(_model.IsCurrent).Users.Keys;

    public async Task RunAsync(int steps)
    {
        var root = KeyValuePair.Create("root", (true, ImmutableSortedSet.Create("root")));
        var roles = ImmutableSortedDictionary<string, Grants>.Empty;
        _files.Add(new(_random.Next(2) == 0, ImmutableSortedDictionary.CreateRange([root]), roles));
        _files.Add(Edited(Edited(Edited(_files[0]))));
        _hosts = [.. _cluster.Members.Select(id => new Machine(Path.Combine(directory, $"{id}"), id, _files[^1]))];
        foreach (var host in _hosts)
        {
            Array.ForEach([.. UserNames, "root"], user => Write(host, user, Passwords[0]));
            await StartAsync(host);
        }

        for (var step = 0; step < steps; step++)
        {
            await StepAsync(Pick(_hosts));
            Check();
        }
    }

    private static HashSet<string> AccessOf(AuthState auth) =>
    [
        .. from user in auth.Users.Values
           let login = $"{user.Name}:{PlainHasher.PasswordOf(user.PasswordHash)}"
           let requester = new AuthInfo(user.Name, auth.Revision)
           from key in Keys
           from right in new[]
           {
               login,
               user.IsRoot ? $"{login} administers" : login,
               auth.CheckRead(requester, key, default) == EtcdError.None ? $"{login} read {key}" : login,
               auth.CheckWrite(requester, key, default) == EtcdError.None ? $"{login} write {key}" : login,
           }
           select right,
    ];

    private static void Write(Machine host, string user, string? password)
    {
        var path = Path.Combine(host.Folder, user);
        host.Passwords[user] = password;
        File.Delete(path);
        if (password is not null)
        {
            File.WriteAllText(path, $"{password}\n");
        }
    }

    private async Task StepAsync(Machine host)
    {
        switch (_random.Next(-6, 20))
        {
            case -6:
                await RecreateAndDropAsync(host);
                break;
            case -5:
                await ReplaceAllAsync(Pick(_files));
                break;
            case < -2:
                ChangeByHand();
                await RefreshAsync(host);
                break;
            case -2:
                await PutBackAsync(host, Pick(_files), Pick(Passwords));
                break;
            case -1:
                var (file, password) = (Pick(_files), Pick(Passwords));
                var goesBack = _hosts.Any(each => each.Loaded.GetValueOrDefault("root", password) != password);
                foreach (var each in _hosts)
                {
                    await PutBackAsync(each, file, password);
                    Check();
                }

                Require(!goesBack || _model.Users["root"].Password == password, "a rollback of all is not applied");
                break;
            case < 3:
                _files.Add(_random.Next(4) == 0 ? Pick(_files) : Edited(Edited(_files[^1])));
                await PushAsync(host);
                await PushAsync(Pick(_hosts));
                break;
            case < 5:
                await PushAsync(host);
                break;
            case < 8:
                await StartAsync(host);
                break;
            case < 12:
                await ChangePasswordFileAsync([host, .. _hosts.Where(_ => _random.Next(2) == 0)]);
                break;
            case < 13:
                _trace.Add($"{host.Id} stops");
                _cluster.Running.Remove(host.Id);
                break;
            case < 14:
                Replace(host);
                host.File = Pick(_files);
                await StartAsync(host);
                break;
            case < 17:
                ChangeByHand();
                break;
            case < 18:
                _cluster.Load(_cluster.Store.Applier);
                break;
            case var _ when _saved is null:
                SaveSnapshot();
                break;
            default:
                await RestoreAsync();
                break;
        }
    }

    private ModelFile Edited(ModelFile file)
    {
        var (user, role) = (Pick(UserNames), Pick(RoleNames));
        var roles = file.Roles.Keys.Append("root").Where(_ => _random.Next(2) == 0).ToImmutableSortedSet();
        var grants = Ranges.Where(_ => _random.Next(2) == 0)
            .ToImmutableSortedDictionary(one => one, _ => Pick(Accesses));
        return _random.Next(9) switch
        {
            < 3 => file with { Users = file.Users.SetItem(user, (_random.Next(5) > 0, roles)) },
            < 6 => file with { Roles = file.Roles.SetItem(role, grants) },
            6 => file with { Users = file.Users.Remove(user) },
            7 => file with { Prunes = !file.Prunes },
            _ => file.WithoutRole(role),
        };
    }

    // Any members may plan while the name is absent, and none need do so between its return and the edit.
    private async Task RecreateAndDropAsync(Machine host)
    {
        var (user, role, isOfUser) = (Pick(UserNames), Pick(RoleNames), _random.Next(2) == 0);
        for (var change = 0; change < 2; change++)
        {
            ChangeByHand(isOfUser ? user : "root", role, isOfUser ? DeletesUser : DeletesRole);
            foreach (var each in _hosts.Where(_ => _random.Next(2) == 0))
            {
                await RefreshAsync(each);
                Check();
            }
        }

        var file = host.File with { Prunes = true };
        _files.Add(isOfUser ? file with { Users = file.Users.Remove(user) } : file.WithoutRole(role));
        foreach (var each in _hosts)
        {
            await PushAsync(each);
            Check();
        }
    }

    private Task PutBackAsync(Machine host, ModelFile file, string rootPassword)
    {
        host.File = file;
        Write(host, "root", rootPassword);
        return StartAsync(host);
    }

    private async Task ReplaceAllAsync(ModelFile file)
    {
        foreach (var host in _hosts)
        {
            Replace(host);
            host.File = file;
            await StartAsync(host);
            Check();
        }
    }

    private async Task PushAsync(Machine host)
    {
        var isEdit = host.File.Json != _files[^1].Json;
        host.File = _files[^1];
        if (_random.Next(2) == 0 || !_cluster.Running.ContainsKey(host.Id))
        {
            await StartAsync(host);
            return;
        }

        await File.WriteAllTextAsync(host.Path, host.File.Json);
        host.Loaded = isEdit ? [] : host.Loaded;
        await RefreshAsync(host);
    }

    private async Task StartAsync(Machine host)
    {
        await File.WriteAllTextAsync(host.Path, host.File.Json);
        (host.Loaded, host.Applied) = ([], []);
        _cluster.Interference = _cluster.Auth.IsEnabled && _random.Next(5) == 0 ? ChangeByHand : null;
        await _cluster.StartAsync(host.Id, host.Path);
        _cluster.Interference = null;
        Read(host, "starts");
        StaleStarts += _model.IsCurrent(host.File) ? 0 : 1;
    }

    private async Task RefreshAsync(Machine host)
    {
        if (_cluster.Running.TryGetValue(host.Id, out var member))
        {
            await member.RefreshAsync();
            Read(host, "runs");
        }
    }

    private void Read(Machine host, string how)
    {
        host.Load();
        _trace.Add($"{host.Id} {how} with {host.File.Json} and {string.Join(' ', host.Loaded)}");
        _model = _model.Read(host.Id, _cluster.Members, host.File, host.Loaded, host.Applied);
        host.Offered = host.File;
        _addedByHand = _addedByHand.Intersect(_cluster.Auth.Users.Keys).Except(CurrentUsers);
        CheckNothingDenied(host);
    }

    private async Task ChangePasswordFileAsync(Machine[] hosts)
    {
        var user = Pick([.. UserNames, "root"]);
        var password = Pick<string?>([.. Passwords, .. Passwords, "", null, Placeholder]);
        foreach (var host in hosts)
        {
            Write(host, user, password);
            await RefreshAsync(host);
            Check();
        }
    }

    private void Replace(Machine host)
    {
        _cluster.Running.Remove(host.Id);
        _cluster.Members.Remove(host.Id);
        _cluster.Members.Add(host.Id = ++_lastId);
        host.Offered = null;
    }

    private void ChangeByHand()
        => ChangeByHand(Pick([.. UserNames, "guest"]), Pick([.. RoleNames, "own"]), _random.Next(7));

    private void ChangeByHand(string user, string role, int kind)
    {
        var password = Pick(Passwords);
        var hash = Convert.ToBase64String(Bytes.FromUtf8($"by hand {_trace.Count}:{password}").Span);
        var (users, roles) = (_model.Users, _model.Roles);
        var granted = _random.Next(3) == 0 ? "root" : role;
        var isKnown = users.ContainsKey(user) || CurrentUsers.Contains(user);
        _addedByHand = isKnown ? _addedByHand : _addedByHand.Add(user);
        AuthRequest request = (users.ContainsKey(user), roles.ContainsKey(role), kind) switch
        {
            (false, _, _) => new AuthRequest.UserAdd(user, hash),
            (_, _, DeletesUser) => new AuthRequest.UserDelete(user),
            (_, _, 1) => new AuthRequest.UserChangePassword(user, hash),
            (_, false, _) => new AuthRequest.RoleAdd(role),
            (_, _, DeletesRole) => new AuthRequest.RoleDelete(role),
            (_, _, 3 or 4) => new AuthRequest.UserGrantRole(user, granted),
            _ => new AuthRequest.RoleGrantPermission(role, new Permission(PermissionType.ReadWrite, "a", "b")),
        };
        _trace.Add($"by hand: {request.GetType().Name} of {user}, {role} or {granted}, {password}");
        Assert.Equal(EtcdError.None, _cluster.Apply(request));
        _model = request switch
        {
            AuthRequest.UserAdd => _model with { Users = users.Add(user, (password, [])) },
            AuthRequest.UserDelete => _model with { Users = users.Remove(user) },
            AuthRequest.UserChangePassword => _model with
            {
                Users = users.SetItem(user, (password, users[user].Roles)),
            },
            AuthRequest.RoleAdd => _model with { Roles = roles.Add(role, Grants.Empty) },
            AuthRequest.RoleDelete => _model.WithoutRole(role),
            AuthRequest.UserGrantRole => _model with
            {
                Users = users.SetItem(user, (users[user].Password, users[user].Roles.Add(granted))),
            },
            _ => _model with { Roles = roles.SetItem(role, roles[role].SetItem("prefix a", "readwrite")) },
        };
    }

    private void SaveSnapshot()
    {
        _trace.Add("snapshot");
        var store = _cluster.Store;
        var state = new CapturedState(store.Store.View, store.Applier.CaptureState(), RaftConfiguration.Empty);
        using var file = File.Create(SnapshotPath);
        BboltWriter.Plan(EtcdExport.Buckets(state, new Version(3, 6))).WriteTo(file);
        _saved = (_model, _addedByHand);
    }

    private async Task RestoreAsync()
    {
        _trace.Add("restore");
        var import = new StateImport(new MemorySegmentStorage(), static _ => { })
        {
            Settings = new StoreSettings { SegmentCapacity = 4096 },
        };
        var source = new SnapshotSource(SnapshotPath, RestoreTarget.Latest);
        _cluster.Load(await source.ReplayAsync(() => import, RestoreTarget.Latest, CancellationToken.None));
        ((_model, _addedByHand), _saved) = (_saved!.Value, null);
        Array.ForEach(_hosts, static host => host.Offered = null);

        // A restore with the same token and addresses gives the members their former ids.
        if (_random.Next(2) == 0)
        {
            Array.ForEach(_hosts, Replace);
        }

        foreach (var host in _hosts)
        {
            await StartAsync(host);
        }
    }

    private void Check()
    {
        HashSet<string> expected =
        [
            .. from user in _model.Users
               let login = $"{user.Key}:{user.Value.Password}"
               from key in Keys
               from access in Accesses[..2]
               from right in new[]
               {
                   login,
                   user.Value.Roles.Contains("root") ? $"{login} administers" : login,
                   _model.Allows(user.Key, access, key) ? $"{login} {access} {key}" : login,
               }
               select right,
        ];
        var actual = AccessOf(_cluster.Auth);
        var (extra, missing) = (string.Join(", ", actual.Except(expected)), string.Join(", ", expected.Except(actual)));
        Require(actual.SetEquals(expected), $"too much access: {extra}; too little: {missing}");
        Require(_model.Roles.Keys.Append("root").ToHashSet().SetEquals(_cluster.Auth.Roles.Keys), "the roles differ");
        CheckStreams(expected);
    }

    private void CheckStreams(HashSet<string> rights)
    {
        foreach (var (right, _) in _streams.Where(static one => one.Value.Check() != EtcdError.None).ToArray())
        {
            EndedStreams++;
            _streams.Remove(right);
        }

        Require(rights.IsSupersetOf(_streams.Keys), $"open streams: {string.Join(", ", _streams.Keys.Except(rights))}");
        foreach (var right in rights.Except(_streams.Keys).ToArray())
        {
            if (right.Split(' ', ':') is [var user, _, "read", var key])
            {
                var requester = new AuthInfo(user, _cluster.Auth.Revision);
                _streams[right] = AccessGrant.Of(
                    _cluster.Version, requester, commonName: null, (auth, who) => auth.CheckRead(who, key, default));
            }
        }
    }

    // This asks the model only which file is current. It holds once any member of the majority has run.
    private void CheckNothingDenied(Machine reader)
    {
        var file = reader.File;
        if (!file.Prunes || 2 * _hosts.Count(host => host.Offered?.Json == file.Json) <= _hosts.Length)
        {
            return;
        }

        var declared = new AccessModel
        {
            Users = file.Users.ToImmutableDictionary(
                static user => user.Key, static user => ((string?)null, user.Value.Roles)),
            Roles = file.Roles.ToImmutableDictionary(),
        };
        foreach (var right in AccessOf(_cluster.Auth))
        {
            var words = right.Split(' ');
            var (name, password) = (words[0].Split(':')[0], words[0].Split(':')[1]);
            var isAllowed = !file.Users.TryGetValue(name, out var user) ? _addedByHand.Contains(name) : words switch
            {
                [_, var access, var key] => declared.Allows(name, access, key),
                [_, "administers"] => user.Roles.Contains("root"),
                _ => user.HasPassword || password.Length == 0,
            };
            Require(isAllowed, $"most members' files deny this: {right}");
        }
    }

    private void Require(bool holds, string violation)
    {
        if (!holds)
        {
            Assert.Fail($"seed {seed}: {violation}\n{string.Join('\n', _trace)}");
        }
    }

    private T Pick<T>(IReadOnlyList<T> items) => items[_random.Next(items.Count)];

    private sealed class Machine(string folder, ulong id, ModelFile file)
    {
        public string Folder { get; } = Directory.CreateDirectory(folder).FullName;

        public ulong Id { get; set; } = id;

        public ModelFile File { get; set; } = file;

        /// <summary>The file that this member of this cluster has read last.</summary>
        public ModelFile? Offered { get; set; }

        /// <summary>What the files hold; null for a missing one.</summary>
        public Dictionary<string, string?> Passwords { get; } = [];

        public string Path => System.IO.Path.Combine(Folder, "auth.json");

        /// <summary>What the running process has read from the password files.</summary>
        public Dictionary<string, string> Loaded { get; set; } = [];

        public Dictionary<string, string> Applied { get; set; } = [];

        public void Load()
        {
            foreach (var (user, _) in File.Users.Where(static user => user.Value.HasPassword))
            {
                if (Passwords[user] is { Length: > 0 } password and not Placeholder)
                {
                    Loaded[user] = password;
                }
            }
        }
    }
}
