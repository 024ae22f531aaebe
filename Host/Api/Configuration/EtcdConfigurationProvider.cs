using System.Text.Json;
using System.Threading.Channels;
using ActorEtcd.Client;
using ActorEtcd.Host.Api.Backends;
using ActorEtcd.Host.Api.Injection;
using ActorEtcd.Host.Client.Retry;
using ActorEtcd.Host.Config;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;

namespace ActorEtcd.Host.Api.Configuration;

/// <summary>Follows the keys of an <see cref="EtcdConfigurationSource"/>, and replaces all settings at once.</summary>
internal sealed class EtcdConfigurationProvider(EtcdConfigurationSource source, TimeProvider time) : ConfigurationProvider, IDisposable
{
    private static readonly Backoff Retry = Backoff.Constant(TimeSpan.FromSeconds(2));

    /// <summary>A reload binds all options again, so the changes that follow one within this time are merged.</summary>
    private static readonly Backoff ReloadPause = Backoff.Constant(TimeSpan.FromMilliseconds(250));

    // Never disposed: it has no timer, and the loop may still read its token.
    private readonly CancellationTokenSource _stop = new();

    /// <summary>Completes with null after the first listing, or with the error that rejected it.</summary>
    private readonly TaskCompletionSource<string?> _loaded = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The newest revision that is in the content, but not yet in the settings.</summary>
    private readonly Channel<long> _changed
        = Channel.CreateBounded<long>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropOldest });

    private readonly LogBackoff _warnings = new(time);
    private volatile ILogger _log = LoggerOf(source.LoggerFactory);
    private volatile CancellationTokenSource? _listAgain;
    private volatile string? _failure = "it could not be loaded yet";
    private volatile string? _outage;
    private volatile EarlyReads? _earlyReads;

    /// <summary>Notes what is read outside of options between Build and the load, and then during its reload.</summary>
    private volatile DirectReads? _directReads;

    /// <summary>Set from the load until <see cref="RefuseMissedSinceBuild"/>.</summary>
    private DirectReads? _readsSinceBuild;
    private IConfiguration? _configuration;
    private List<(Bytes Key, string Reason)> _ignored = [];
    private RemoteEtcd? _connection;
    private IConfigurationContent _content = ContentOf(source);
    private bool _isConfigured;
    private bool _defersReloads;
    private long? _deferredRevision;

    public bool IsStarted { get; private set; }

    /// <summary>Null once the source has begun to load.</summary>
    public DirectReads? BuilderReads => IsStarted ? null : source.BuilderReads;

    /// <summary>The name of the source's options: its prefix, as it was given.</summary>
    public string Name => source.DocumentKey;

    /// <summary>Why the settings may differ from the store's, or null.</summary>
    public string? Problem
        => (_outage ?? _failure ?? _content.Problem) is { } cause ? $"{Subject} is not up to date: {cause}" : null;

    private string Subject => source.IsJsonDocument
        ? $"the configuration in \"{source.DocumentKey}\""
        : $"the configuration below \"{source.Prefix}\"";

    public static IEnumerable<EtcdConfigurationProvider> In(IConfiguration? configuration)
        => ((configuration as IConfigurationRoot)?.Providers ?? []).SelectMany(static IEnumerable<EtcdConfigurationProvider> (provider) => provider switch
        {
            EtcdConfigurationProvider own => [own],
            ChainedConfigurationProvider chained => In(chained.Configuration),
            _ => [],
        });

    /// <summary>Loads the application's sources that have no store of their own.</summary>
    /// <param name="store">Used unless the application has registered another <see cref="IEtcd"/>.</param>
    public static async Task LoadAllAsync(Etcd store, Func<Type, object?> serviceOf)
    {
        foreach (var provider in In(serviceOf(typeof(IConfiguration)) as IConfiguration))
        {
            var etcd = serviceOf(typeof(IEtcd)) as IEtcd ?? store;
            await provider.AttachAsync(() => etcd, serviceOf(typeof(ILoggerFactory)) as ILoggerFactory)
                .ConfigureAwait(false);
        }
    }

    /// <summary>Blocks for the first listing. Later calls start another in the background.</summary>
    public override void Load()
    {
        _ = _listAgain?.CancelAsync();
        if (IsStarted || (source.Store is null && source.Endpoints is null))
        {
            return;
        }

        try
        {
            StartAsync(source.Store ?? Connect()).GetAwaiter().GetResult();
        }
        catch
        {
            // The configuration does not dispose a provider that failed to load.
            Dispose();
            throw;
        }
    }

    public override bool TryGet(string key, out string? value)
    {
        BuilderReads?.AddKey(key);
        (EarlyReads.Reader is null ? _directReads : null)?.AddKey(key);
        (EarlyReads.Reader is null ? null : _earlyReads)?.AddKey(key);
        return base.TryGet(key, out value);
    }

    public override IEnumerable<string> GetChildKeys(IEnumerable<string> earlierKeys, string? parentPath)
    {
        BuilderReads?.AddSection(parentPath);
        (EarlyReads.Reader is null ? _directReads : null)?.AddSection(parentPath);
        (EarlyReads.Reader is null ? null : _earlyReads)?.AddSection(parentPath);
        return base.GetChildKeys(earlierKeys, parentPath);
    }

    /// <summary>Notes what the application reads from now on, unless the source has loaded.</summary>
    public void NoteEarlyReads(IConfiguration configuration)
    {
        if (!IsStarted)
        {
            (_earlyReads, _directReads, _configuration) = (new(), new(), configuration);
        }
    }

    /// <summary>Call it just before the reloads resume, which shows the readers that follow them.</summary>
    public void NoteRepeatedReads() => _directReads = new();

    /// <exception cref="ConfigException">Code has missed a setting, and did not read it again.</exception>
    public void RefuseMissedSinceBuild()
    {
        (var reads, var repeated, _readsSinceBuild, _directReads) = (_readsSinceBuild, _directReads!, null, null);
        reads?.Forget(repeated);
        RefuseMissed(reads?.MissedOf(Data.Keys) ?? [], "before the start");
    }

    /// <summary>Applies the application's options, unless the source has loaded before there were any.</summary>
    public EtcdConfigurationSource Configure(IServiceProvider services)
    {
        if (!IsStarted && !_isConfigured)
        {
            _isConfigured = true;
            SharedOptions.Configure(services, Name, source, static _ => true);
            (_content, _log) = (ContentOf(source), LoggerOf(source.LoggerFactory));
        }

        source.Validate();
        return SharedOptions.Validate(services, Name, source);
    }

    /// <summary>A test that redirects a loaded source would otherwise run with production's values unnoticed.</summary>
    public void WarnOfIgnoredOptions(IServiceProvider services)
    {
        if (_isConfigured)
        {
            return;
        }

        var used = (source.Endpoints, source.Store, source.IsJsonDocument);
        var wanted = new EtcdConfigurationSource(Name);
        (wanted.Endpoints, wanted.Store, wanted.IsJsonDocument) = used;
        SharedOptions.Configure(services, Name, wanted, static _ => true);
        if ((wanted.Endpoints, wanted.Store, wanted.IsJsonDocument) != used)
        {
            _log.LogWarning(
                "{Subject} ignores Configure<EtcdConfigurationSource>, because it began to load before the host was "
                + "built; move Endpoints or Store from its callback to Configure",
                Subject);
        }
    }

    /// <summary>Supplies the application's loggers, and its store if the source has none.</summary>
    public Task AttachAsync(Func<IEtcd> etcd, ILoggerFactory? loggers)
    {
        if (_log is StandardErrorLogger && loggers is not null)
        {
            _log = LoggerOf(loggers);
            if (IsStarted)
            {
                ReportStart();
            }
        }

        return IsStarted
            ? Task.CompletedTask
            : StartAsync(source.Endpoints is null ? source.Store ?? etcd() : Connect());
    }

    /// <summary>New values take effect, but listeners learn of them only in <see cref="ResumeReloads"/>.</summary>
    public void DeferReloads() => _defersReloads = true;

    public void ResumeReloads()
    {
        long? deferred;
        lock (_content)
        {
            (deferred, _deferredRevision, _defersReloads) = (_deferredRevision, null, false);
        }

        if (deferred is { } revision)
        {
            Notify(revision);
        }
    }

    public void Dispose()
    {
        _stop.Cancel();
        _connection?.Dispose();
    }

    public override string ToString() => $"{nameof(EtcdConfigurationProvider)} for '{source.Prefix}'";

    private static IConfigurationContent ContentOf(EtcdConfigurationSource source)
        => source.IsJsonDocument ? new ConfigurationDocument(source.DocumentKey) : new ConfigurationKeys(source.Prefix);

    private static ILogger LoggerOf(ILoggerFactory? loggers)
        => loggers?.CreateLogger(typeof(EtcdConfigurationSource).FullName!) ?? new StandardErrorLogger();

    private RemoteEtcd Connect() => _connection = new RemoteEtcd(
        RemoteSettings.Of(source.Endpoints!, source.Remote, static name => $"{nameof(EtcdConfigurationSource)}.{name}"),
        "etcd-configuration",
        log: null);

    private async Task StartAsync(IEtcd etcd)
    {
        IsStarted = true;
        (var earlyReads, _earlyReads) = (_earlyReads, null);
        (_readsSinceBuild, _directReads) = (_directReads, null);
        _readsSinceBuild?.End(_configuration!);
        _ = Task.Run(() => FollowAsync(etcd, _stop.Token));
        _ = Task.Run(() => ReloadAsync(_stop.Token));
        await ((Task)_loaded.Task).WaitAsync(source.LoadTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var failure = _loaded.Task.IsCompleted
            ? await _loaded.Task.ConfigureAwait(false)
            : $"no response within {nameof(source.LoadTimeout)}, {source.LoadTimeout}{(etcd.Health is { IsHealthy: false } health ? $" ({health.Reason})" : null)}";
        if (failure is null)
        {
            RefuseMissed(source.BuilderReads.MissedOf(Data.Keys), "before Build");
            WarnOfMissed(earlyReads?.Settle(Data.Keys) ?? []);
            return;
        }

        var store = source.Endpoints is null ? "the store" : $"{nameof(source.Endpoints)} {source.Endpoints}";
        var message = $"{Subject} could not be loaded from {store}: {failure}";
        if (!source.Optional)
        {
            await _stop.CancelAsync().ConfigureAwait(false);
            throw new ConfigException($"{message}. To start without it, set {nameof(EtcdConfigurationSource)}.{nameof(source.Optional)}");
        }

        _log.LogWarning("starting without some settings, because {Reason}", message);
    }

    private void RefuseMissed(string[] keys, string when)
    {
        if (keys.Length > 0)
        {
            _stop.Cancel();
            var names = string.Join(", ", keys.Take(5).Select(static key => $"\"{JsonEncodedText.Encode(key)}\""));
            throw new ConfigException(
                $"{Subject} loads when the host starts, but the application has read {keys.Length} of its settings "
                + $"{when} and did not get the store's values: {names}. Read them after the start, or set "
                + $"{nameof(source.Endpoints)} in the source's callback, which loads them at once");
        }
    }

    // Loading at such a read could wait for a quorum of members that only start after it.
    private void WarnOfMissed(string[] keys)
    {
        if (keys.Length > 0)
        {
            _log.LogWarning(
                "{Subject} loads when the host starts, but {Count} of its settings were read before that, such as "
                + "\"{Key}\". IOptions has them from now on, but the code that read them did not get them; run it "
                + "after StartAsync, or give the source its own Endpoints",
                Subject,
                keys.Length,
                JsonEncodedText.Encode(keys[0]).Value);
        }
    }

    private async Task FollowAsync(IEtcd etcd, CancellationToken stop)
    {
        _ = MonitorAsync(etcd, stop).Observed();
        while (!stop.IsCancellationRequested)
        {
            _listAgain = new();
            using var pass = CancellationTokenSource.CreateLinkedTokenSource(stop, _listAgain.Token);
            try
            {
                await foreach (var update in etcd.ListAndWatchAsync(_content.Range, pass.Token).ConfigureAwait(false))
                {
                    lock (_content)
                    {
                        _content.Apply(update);
                    }

                    _failure = null;
                    _changed.Writer.TryWrite(update.Revision);
                }
            }
            catch (OperationCanceledException) when (pass.IsCancellationRequested && !stop.IsCancellationRequested)
            {
                continue;
            }
            catch (Exception failure)
            {
                _failure = failure.Message;
                _loaded.TrySetResult(failure.Message);
                if ((failure as EtcdException ?? failure.InnerException) is EtcdException { Error: EtcdError.Stopped })
                {
                    await _stop.CancelAsync().ConfigureAwait(false);
                }
            }

            await Retry.WaitUnlessStoppedAsync(time, stop);
        }
    }

    // A watch waits out an outage silently.
    private async Task MonitorAsync(IEtcd etcd, CancellationToken stop)
    {
        await ((Task)_loaded.Task).WaitAsync(source.LoadTimeout, stop)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var hasWarned = false;
        while (true)
        {
            await Retry.WaitAsync(time, stop).ConfigureAwait(false);
            var nextHealth = Etcd.NextHealthOf(etcd);
            var health = Etcd.KnownHealthOf(etcd).ToResult();
            var outage = health.Status == HealthStatus.Unhealthy ? health.Description : null;
            if (_outage is not null && outage is null)
            {
                // The store may have been restored meanwhile, and have passed its former revision again.
                _ = _listAgain?.CancelAsync();
            }

            _outage = outage;
            var problem = Problem;
            if (problem is not null && _warnings.IsDue(Subject, problem))
            {
                _log.LogWarning("{Problem}; its last values stay in effect", problem);
            }
            else if (problem is null && hasWarned)
            {
                _warnings.Forget(Subject);
                _log.LogInformation("{Subject} is up to date again", Subject);
            }

            hasWarned = problem is not null;
            await (hasWarned ? Task.CompletedTask : nextHealth).WaitAsync(stop).ConfigureAwait(false);
        }
    }

    private async Task ReloadAsync(CancellationToken stop)
    {
        while (true)
        {
            Publish(await _changed.Reader.ReadAsync(stop).ConfigureAwait(false));
            _loaded.TrySetResult(_content.Problem);
            await ReloadPause.WaitUnlessStoppedAsync(time, stop);
        }
    }

    private void Publish(long revision)
    {
        List<(Bytes Key, string Reason)> ignored = [];
        Dictionary<string, string?> settings;
        lock (_content)
        {
            settings = _content.ToSettings(ignored);
        }

        Report(ignored.Except(Interlocked.Exchange(ref _ignored, ignored)));
        if (settings.Count == Data.Count && settings.All(Data.Contains))
        {
            return;
        }

        Data = settings;
        lock (_content)
        {
            if (_defersReloads)
            {
                _deferredRevision = revision;
                return;
            }
        }

        Notify(revision);
    }

    private void Notify(long revision)
    {
        try
        {
            OnReload();
        }
        catch (AggregateException failure)
        {
            // For example, options that cannot be bound to the new value. The next change may correct it.
            _log.LogError(failure, "a listener failed to take the configuration of revision {Revision}", revision);
        }
    }

    // Repeats what happened before there was a logger.
    private void ReportStart()
    {
        Report(Volatile.Read(ref _ignored));
        if (Problem is { } problem)
        {
            _log.LogWarning("starting although {Problem}", problem);
        }
    }

    private void Report(IEnumerable<(Bytes Key, string Reason)> ignored)
    {
        foreach (var (key, reason) in ignored)
        {
            // Escaped, because any client of the store chooses the key.
            _log.LogWarning("ignoring the key \"{Key}\" because {Reason}", JsonEncodedText.Encode(key.ToString()).Value, reason);
        }
    }
}
