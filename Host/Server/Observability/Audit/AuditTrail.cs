using System.Text;
using ActorEtcd.Host.Logging;
using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Host.Server.Observability.Logging;
using ActorEtcd.Host.Server.Observability.Metrics;

namespace ActorEtcd.Host.Server.Observability.Audit;

/// <summary>Decides where a request is recorded: failed logins and administration in the member's log, more in the optional audit log.</summary>
internal sealed class AuditTrail(AuditLog? audit, LogWriter log, TimeProvider time) : IAsyncDisposable
{
    /// <summary>Anybody can fail to log in, and must not be able to fill the disk that way.</summary>
    private const int FailedLoginsPerSecond = 20;

    private const string Caller = "audit";

    private readonly Lock _gate = new();
    private long _secondBegan;
    private int _failedLogins;
    private long _omitted;

    /// <exception cref="IOException">The audit file cannot be opened.</exception>
    public static async Task<AuditTrail> OpenAsync(AuditSettings? settings, LogWriter log, MetricRegistry registry, TimeProvider time)
    {
        var lost = registry.Counter("actor_etcd_audit_records_lost_total", "Audit records that were dropped because the audit log was full or blocked.");
        void Warn(Exception failure) => log.Write(LogSeverity.Warn, Caller, "other users may read the audit file; set its mode to 600", ("error", failure.Message));
        LogOutput Open() => settings.IsMemberLog
            ? new MemberLogOutput(log)
            : new RotatingLogFile(settings.Output, settings.Rotation, time, isPrivate: true, staysShared: Warn);
        return new(settings is null ? null : await AuditLog.StartAsync(Open, log, lost, time), log, time);
    }

    /// <summary>Whether any call of such a route can be recorded.</summary>
    public bool Covers(Auditing auditing) => audit is not null || auditing is Auditing.Login or Auditing.Administration;

    public void Add(AuditRecord record, Auditing auditing)
    {
        var isRefused = record.Outcome == AuditOutcome.Refused;
        if (isRefused || auditing != Auditing.Refusals)
        {
            audit?.Add(record);
        }

        if (isRefused && (auditing == Auditing.Login || record.HasWrongPassword))
        {
            LogFailedLogin(record);
        }
        else if (auditing == Auditing.Administration && record.Outcome is AuditOutcome.Ok or AuditOutcome.Unknown)
        {
            log.Write(LogSeverity.Info, Caller, MessageOf(record), ("request", JsonOf(record)));
        }
    }

    public ValueTask DisposeAsync() => new(audit?.CloseAsync() ?? Task.CompletedTask);

    private static string MessageOf(AuditRecord record) => (record.Outcome, record.Operation) switch
    {
        _ when record.Details.Contains((AuditRecord.DryRun, true)) => "checked an administrative request in a dry run",
        (not AuditOutcome.Ok, _) => "an administrative request may have been applied",
        (_, "Auth.AuthEnable") => "enabled authentication",
        (_, "Auth.AuthDisable") => "disabled authentication",
        _ => "applied an administrative request",
    };

    private JsonLiteral JsonOf(AuditRecord record) => new(Encoding.UTF8.GetString(AuditJson.LineOf(record, time.GetUtcNow())[..^1]));

    private void LogFailedLogin(AuditRecord record)
    {
        long omitted;
        lock (_gate)
        {
            if (time.GetElapsedTime(_secondBegan) >= TimeSpan.FromSeconds(1))
            {
                (_secondBegan, _failedLogins) = (time.GetTimestamp(), 0);
            }

            if (++_failedLogins > FailedLoginsPerSecond)
            {
                _omitted++;
                return;
            }

            (omitted, _omitted) = (_omitted, 0);
        }

        log.Write(LogSeverity.Warn, Caller, "failed to log in", ("request", JsonOf(record)), ("omitted-before", omitted));
    }

    private sealed class MemberLogOutput(LogWriter log) : LogOutput
    {
        public override void Write(LogSeverity severity, ReadOnlySpan<byte> line)
        {
            foreach (var range in line.Split((byte)'\n'))
            {
                if (!line[range].IsEmpty)
                {
                    log.WriteAtAnyLevel(severity, Caller, "audit record", ("request", new JsonLiteral(Encoding.UTF8.GetString(line[range]))));
                }
            }
        }

        public override void Dispose()
        {
            // The log outlives the audit trail.
        }
    }
}
