using System.Collections.Immutable;
using ActorEtcd.Auth;
using ActorEtcd.Messages;
using ActorEtcd.Specs.Actors.Apply;

namespace ActorEtcd.Specs.Host.Member.Standby.Histories;

/// <summary>The cluster that clients write to. It keeps the reference, from the writes that it has acknowledged.</summary>
internal sealed class SimSource(StandbyHistory world) : SimCluster("source", world.Clock)
{
    private static readonly long[] Ttls = [3, 5, 60, 600];

    private ulong _clusterId = 0xabc;
    private long _term = 2;
    private int _values;

    public Truth Now { get; private set; } = Truth.Empty;

    /// <summary>How often it was restored or replaced.</summary>
    public int Restores { get; private set; }

    public override ulong ClusterId => _clusterId;

    public override long Term => _term;

    public override long Marker => Now.Marker;

    public override string KeysText => Now.ToString();

    public override string LeasesText => Truth.Describe(Now.Ttls);

    public void Elect() => _term++;

    /// <summary>A restore from before the first standby is no cause for anything.</summary>
    public void ForgetRestores() => Restores = 0;

    public void WriteAny()
    {
        if (world.IsEnabled(Faults.Heartbeats) && Now.Revision % 2 == 0)
        {
            Beat();
            return;
        }

        var random = world.Random;
        var (key, other, lease) = ($"k{random.Next(8)}", $"t{random.Next(2)}", (long)random.Next(1, 4));
        switch (random.Next(20))
        {
            case < 8:
                Put(key, lease: 0);
                break;
            case < 11:
                Put(key, lease);
                break;
            case < 14:
                Write(AppliedStore.Delete(key), Now.Keys.Remove(key), Now.Ttls);
                break;
            case < 15:
                var value = $"v{++_values}";
                Write(new TxnRequest([], [AppliedStore.Put(other, value), AppliedStore.Delete(key)], []), With(other, value, 0).Remove(key), Now.Ttls);
                break;
            case < 16:
                Revoke(lease);
                break;
            case < 18:
                Revoke(lease);
                Grant(lease);
                break;
            case < 19:
                Grant(lease);
                Write(lease == 1 ? new QuotaRequest.DeleteQuota("k") : new QuotaRequest.SetQuota(new("k", KeysMax: 100 + _values)), Now.Keys, Now.Ttls);
                break;
            default:
                // etcd lets this through its alarms, which is why users are not copied from behind the fence.
                Administer(new AuthRequest.RoleAdd($"role{++_values}"));
                break;
        }
    }

    public void Administer(RaftCommand request) => Write(request, Now.Keys, Now.Ttls);

    public void AddUser() => Administer(new AuthRequest.UserAdd($"user{++_values}", NewHash()));

    public void AddRoot()
    {
        Administer(new AuthRequest.UserAdd(AuthUser.Root, NewHash()));
        Administer(new AuthRequest.RoleAdd(AuthUser.Root));
        Administer(new AuthRequest.UserGrantRole(AuthUser.Root, AuthUser.Root));
    }

    public void ChangeUsers()
    {
        var user = Auth.Users.Keys.LastOrDefault(static name => name != AuthUser.Root);
        var role = Auth.Roles.Keys.LastOrDefault(static name => name != AuthUser.Root);
        switch (world.Random.Next(6))
        {
            case 0 when user is not null:
                Administer(new AuthRequest.UserDelete(user));
                break;
            case 1 when user is not null:
                Administer(new AuthRequest.UserChangePassword(user, NewHash()));
                break;
            case 2 when user is not null && role is not null:
                Administer(new AuthRequest.UserGrantRole(user, role));
                break;
            case 3 when role is not null:
                Administer(new AuthRequest.RoleGrantPermission(role, new Permission(PermissionType.Read, Bytes.FromUtf8($"k{++_values}"), Bytes.Empty)));
                break;
            case 4:
                AddRoot();
                Administer(Auth.IsEnabled ? new AuthRequest.Disable() : new AuthRequest.Enable());
                break;
            default:
                AddUser();
                break;
        }
    }

    /// <summary>Takes a lock under a lease that no standby can know yet.</summary>
    public void Lock()
    {
        var lease = 100 + _values;
        Grant(lease);
        Put("lock", lease);
    }

    public void PutAndBeat()
    {
        Put($"k{world.Random.Next(8)}", lease: 0);
        Beat();
    }

    /// <summary>The newest key is then one that will soon be deleted, as an event of Kubernetes is.</summary>
    public void ReplaceEvent()
    {
        foreach (var key in Now.Keys.Keys.Where(static key => key.StartsWith("event", StringComparison.Ordinal)))
        {
            Write(AppliedStore.Delete(key), Now.Keys.Remove(key), Now.Ttls);
        }

        Put($"event{_values}", lease: 0);
    }

    public void Compact() => Compact(Math.Max(1, Now.Revision - world.Random.Next(4)));

    public void Compact(long revision) => Write(new CompactionRequest(revision), Now.Keys, Now.Ttls);

    /// <summary>Continues from an earlier state, as a new cluster that has no alarms.</summary>
    /// <param name="bumps">With <c>--bump-revision</c> and <c>--mark-compacted</c>.</param>
    /// <param name="keepsConnections">As behind a proxy, which continues its clients' watches.</param>
    public void Restore(Truth snapshot, bool bumps, bool keepsId, bool keepsConnections = false)
    {
        (Restores, Disarms, _term) = (Restores + 1, Disarms + 1, 2);
        _clusterId += keepsId ? 0UL : 1;
        var bumped = snapshot.Revision + (1000 * Disarms);
        Now = bumps ? world.Remember(snapshot with { Parent = snapshot, Write = null, At = world.Clock.Now, Revision = bumped, Marker = bumped }) : snapshot;
        Data = new AppliedStore();
        foreach (var state in Now.Past.Reverse().Skip(1))
        {
            if (state.Write is null)
            {
                Data.Store.CommitStaged(state.Revision, state.Revision, static (_, _, _) => { });
                Data.Apply();
            }
            else
            {
                ApplyAsRoot(state.Write);
            }
        }

        if (!keepsConnections)
        {
            DropConnections();
        }
    }

    /// <summary>For how long a copy at the revision has lacked an acknowledged write.</summary>
    public TimeSpan StalenessAt(long revision)
        => Now.Past.TakeWhile(state => state.Revision > revision).LastOrDefault() is { } missed ? world.Clock.Now - missed.At : TimeSpan.Zero;

    private ImmutableSortedDictionary<string, TrueKey> With(string key, string value, long lease)
        => Now.Keys.SetItem(key, new TrueKey(value, lease, Now.Keys.TryGetValue(key, out var old) ? old.Created : Now.Revision + 1, Now.Revision + 1));

    private string NewHash() => Convert.ToBase64String(BitConverter.GetBytes(++_values));

    private void Beat() => Write(AppliedStore.Put("heartbeat", "alive"), With("heartbeat", "alive", 0), Now.Ttls);

    private void Put(string key, long lease)
    {
        var value = $"v{++_values}";
        Write(AppliedStore.Put(key, value, lease), With(key, value, lease), Now.Ttls);
    }

    private void Grant(long lease)
    {
        var ttl = Ttls[world.Random.Next(Ttls.Length)];
        Write(new LeaseGrantRequest(new LeaseId(lease), ttl), Now.Keys, Now.Ttls.SetItem(lease, ttl));
    }

    private void Revoke(long lease) => Write(
        new LeaseRevokeRequest(new LeaseId(lease)),
        Now.Keys.RemoveRange(Now.Keys.Where(key => key.Value.LeaseId == lease).Select(static key => key.Key)),
        Now.Ttls.Remove(lease));

    private void Write(RaftCommand write, ImmutableSortedDictionary<string, TrueKey> keys, ImmutableSortedDictionary<long, long> ttls)
    {
        if (IsUp && Apply(write) == EtcdError.None)
        {
            var revision = Now.Revision + (keys.SequenceEqual(Now.Keys) ? 0 : 1);
            Now = world.Remember(new Truth(Now, write, world.Clock.Now, revision, keys, ttls, Now.Marker));
            world.Trace($"source: {write.GetType().Name} -> {Now} [{LeasesText}] compacted {View.CompactRevision}");
            world.Require(base.KeysText == KeysText, "reference", $"the source has {base.KeysText}");
        }
    }
}
