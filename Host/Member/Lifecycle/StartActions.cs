using ActorEtcd.Members;
using ActorEtcd.Persistence;
using ActorEtcd.Persistence.DataDir;

namespace ActorEtcd.Host.Member.Lifecycle;

/// <summary>
/// The last step of start-up: carries out a decision. The recovery marker is written first and the metadata last, so after a crash
/// at any point the next start either decides the same again or finds the work complete.
/// </summary>
internal static class StartActions
{
    /// <exception cref="StartRefusedException">The decision is not to start; no data was changed.</exception>
    public static MemberStart Apply(DataDirectory data, StartupSettings settings, StartDecision decision) => decision switch
    {
        StartDecision.Restart restart => Restart(data, settings, restart.Members),
        StartDecision.Bootstrap first => Initialize(data, settings, first.Self, new(HasJoined: false, first.Members, first.Members), null, recovers: false),
        StartDecision.Join join => Initialize(data, settings, join.Self, Joined(join.Members), join.Quarantine, recovers: false),
        StartDecision.Recover recover => Initialize(data, settings, recover.Self, Joined(recover.Members), recover.Quarantine, recovers: true),
        StartDecision.Refuse refuse => throw Refuse(data, settings, refuse),
        StartDecision.Removed => throw new MemberRemovedException(),
    };

    /// <summary>Called once nothing can refuse the start any more. A forced member's log is then the cluster's, even if it was recovering.</summary>
    public static void Confirm(DataDirectory data, StartupSettings settings)
    {
        if (!settings.ForceNewCluster)
        {
            return;
        }

        RecordForcedStart(data, MemberIdsWhenForced(data, settings, MembersFile.Read(data)));
        if (data.HasLostLog)
        {
            data.RecordLogRecovered();
        }
    }

    private static StartRefusedException Refuse(
        DataDirectory data, StartupSettings settings, StartDecision.Refuse refuse)
    {
        var problem = refuse.Problem;
        try
        {
            if (refuse.IsOutdated)
            {
                IncarnationFile.MarkForked(data);
            }

            // Only a start without the flag lets the operator force the member again, and none can succeed any more.
            if (refuse.IsOutdated && !settings.ForceNewCluster && !settings.WasForced)
            {
                RecordForcedStart(data, memberIds: 0);
            }
        }
        catch (IOException failure)
        {
            const string Warning = "Do not start it again as it is, because this finding could not be stored";
            problem = problem with { Remedy = $"{problem.Remedy}. {Warning}: {failure.Message}" };
        }

        return new StartRefusedException(problem) { IsOtherCluster = refuse.IsOtherCluster };
    }

    private static MembersFile Joined(MemberTable members) => new(HasJoined: true, members, members);

    private static MemberStart Restart(DataDirectory data, StartupSettings settings, MemberTable? current)
    {
        // A killed process may have left a rename of the metadata or the marker that is visible but not durable yet.
        data.Files.FlushDirectory(data.MemberPath);
        data.CreateDirectories();
        var members = MembersFile.Read(data);
        if (current is not null)
        {
            // An earlier start may have taken the removal of a listed member from a peer of a given-up history.
            var removed = current.Removed.Union(members.Known.Removed).Except(current.Members.Keys);
            members = members with { Known = current with { Removed = removed } };
            members.Write(data);
        }

        // A forced start can still be refused, and is recorded when it is confirmed.
        if (!settings.ForceNewCluster)
        {
            RecordForcedStart(data, MemberIdsWhenForced(data, settings, members));
        }

        return new MemberStart(data, new MemberId(data.Metadata!.MemberId), members, IsNew: false) { HasHistoryToForce = data.Metadata.MemberIdsWhenForced != 1 };
    }

    private static int MemberIdsWhenForced(DataDirectory data, StartupSettings settings, MembersFile members) =>
        settings.ForceNewCluster ? ForcedStartCheck.MemberIdsOf(members.Known)
        : settings.WasForced ? data.Metadata?.MemberIdsWhenForced ?? 0
        : 0;

    private static void RecordForcedStart(DataDirectory data, int memberIds)
    {
        try
        {
            if (memberIds != data.Metadata!.MemberIdsWhenForced)
            {
                data.UpdateMetadata(metadata => metadata with { MemberIdsWhenForced = memberIds });
            }
        }
        catch (IOException full) when (DiskErrors.IsNoSpace(full))
        {
            // A member must start on a full disk so that space can be freed.
        }
    }

    private static MemberStart Initialize(
        DataDirectory data, StartupSettings settings, MemberId self, MembersFile members, string? quarantine, bool recovers)
    {
        // With a wrong --wal-dir, the files there may be those of a running process.
        data.Files.CreateDirectory(data.WalPath);
        using var wal = data.Files.Lock(data.WalPath);
        if (recovers)
        {
            LostLogFile.Write(data, quarantine ?? "the member ran before, but its data directory was empty");
        }

        var keepsId = recovers && (data.Metadata is null || data.Metadata.MemberId == self.Value);
        var path = quarantine is null ? null : Quarantine.Run(data, quarantine, keepsId ? [] : [DataDirectory.IncarnationsName]);
        if (!recovers)
        {
            LostLogFile.Delete(data);
        }

        members.Write(data);
        var metadata = data.Metadata ?? new DataDirMetadata(members.First.ClusterId, self.Value, settings.Name);
        data.Initialize(metadata with
        {
            MemberId = self.Value,
            Name = settings.Name,
            DirectoryId = settings.DirectoryId,
            Mark = HighWaterMark.Zero,
            HasLostLog = recovers,
            MemberIdsWhenForced = MemberIdsWhenForced(data, settings, members),
        });
        return new MemberStart(data, self, members, IsNew: !recovers) { QuarantinePath = path };
    }
}
