using System.Text.Json;
using ActorEtcd.Client;
using ActorEtcd.Host.Client.Retry;
using ActorEtcd.Host.Member.Transport;
using Akka.Actor;
using Akka.Configuration;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorEtcd.Host.Member.Hosting;

/// <summary>Follows the keys of an <see cref="EtcdConfigurationSource"/>, and replaces all settings at once for each revision.</summary>
internal sealed class EtcdConfigurationProvider(EtcdConfigurationSource source, TimeProvider time) : ConfigurationProvider, IDisposable
{
    /// <summary>The actor system that holds the source's own connection is silent, and runs until the provider is disposed.</summary>
    private const string ConnectionSystem = """
        akka {
          actor.provider = local
          loglevel = OFF
          stdout-loglevel = OFF
          coordinated-shutdown.run-by-clr-shutdown-hook = off
        }
        """;

    private static readonly Backoff Retry = Backoff.Constant(TimeSpan.FromSeconds(2));

    // Never disposed: it has no timer, and the loop may still read its token.
    private readonly CancellationTokenSource _stop = new();

    /// <summary>Completes with null after the first listing, or with the error that rejected it.</summary>
    private readonly TaskCompletionSource<string?> _loaded = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConfigurationKeys _keys = new(source.Prefix);
    private readonly LogBackoff _warnings = new(time);
    private volatile ILogger _log = source.LoggerFactory?.CreateLogger(typeof(EtcdConfigurationSource).FullName!) ?? NullLogger.Instance;
    private List<(Bytes Key, string Reason)> _ignored = [];
    private ActorSystem? _system;
    private bool _isStarted;

    /// <summary>Blocks for the first listing. Later calls have nothing to do, since the settings follow the store.</summary>
    public override void Load()
    {
        if (_isStarted || (source.Store is null && source.Endpoints is null))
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

    /// <summary>Supplies the application's loggers, and its store if the source has none.</summary>
    public Task AttachAsync(IEtcd etcd, ILoggerFactory? loggers)
    {
        if (source.LoggerFactory is null && loggers is not null)
        {
            _log = loggers.CreateLogger(typeof(EtcdConfigurationSource).FullName!);
            if (_isStarted)
            {
                ReportStart();
            }
        }

        return _isStarted ? Task.CompletedTask : StartAsync(etcd);
    }

    public void Dispose()
    {
        _stop.Cancel();
        _ = _system?.Terminate();
    }

    public override string ToString() => $"{nameof(EtcdConfigurationProvider)} for '{source.Prefix}'";

    private Etcd Connect()
    {
        _system = ActorSystem.Create("etcd-configuration", ConfigurationFactory.ParseString(ConnectionSystem).WithFallback(source.Connection.ToHocon()));
        return Etcd.Get(_system);
    }

    private async Task StartAsync(IEtcd etcd)
    {
        _isStarted = true;
        _ = Task.Run(() => FollowAsync(etcd, _stop.Token));
        await ((Task)_loaded.Task).WaitAsync(source.LoadTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var failure = _loaded.Task.IsCompleted
            ? await _loaded.Task.ConfigureAwait(false)
            : $"no response within {nameof(source.LoadTimeout)}, {source.LoadTimeout}{(etcd.Health is { IsHealthy: false } health ? $" ({health.Reason})" : null)}";
        if (failure is null)
        {
            return;
        }

        var store = source.Endpoints is null ? "the store" : $"{nameof(source.Endpoints)} {source.Endpoints}";
        var message = $"the configuration below \"{source.Prefix}\" could not be loaded from {store}: {failure}";
        if (!source.Optional)
        {
            await _stop.CancelAsync().ConfigureAwait(false);
            throw new ConfigurationException($"{message}. To start without it, set {nameof(EtcdConfigurationSource)}.{nameof(source.Optional)}");
        }

        _log.LogWarning("starting without some settings, because {Reason}", message);
    }

    private async Task FollowAsync(IEtcd etcd, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await foreach (var update in etcd.ListAndWatchAsync(EtcdRange.Prefix(source.Prefix), stop).ConfigureAwait(false))
                {
                    Apply(update);
                    _warnings.Forget(source.Prefix);
                    _loaded.TrySetResult(null);
                }
            }
            catch (Exception failure)
            {
                var wasLoading = _loaded.TrySetResult(failure.Message);
                if (stop.IsCancellationRequested || failure is EtcdException { Error: EtcdError.Stopped })
                {
                    return;
                }

                if (!wasLoading && _warnings.IsDue(source.Prefix, failure.Message))
                {
                    _log.LogWarning(failure, "cannot follow the configuration below {Prefix}; keeping its values and retrying", source.Prefix);
                }
            }

            await Retry.WaitUnlessStoppedAsync(time, stop);
        }
    }

    private void Apply(EtcdUpdate update)
    {
        _keys.Apply(update);
        List<(Bytes Key, string Reason)> ignored = [];
        var settings = _keys.ToSettings(ignored);
        Report(ignored.Except(Interlocked.Exchange(ref _ignored, ignored)));
        if (settings.Count == Data.Count && settings.All(Data.Contains))
        {
            return;
        }

        Data = settings;
        try
        {
            OnReload();
        }
        catch (AggregateException failure)
        {
            // For example, options that cannot be bound to the new value. The next change may correct it.
            _log.LogError(failure, "a listener failed to take the configuration of revision {Revision}", update.Revision);
        }
    }

    // Repeats what happened before there was a logger.
    private void ReportStart()
    {
        Report(Volatile.Read(ref _ignored));
        if (_loaded.Task is not { IsCompleted: true, Result: null } && Data.Count == 0)
        {
            _log.LogWarning("starting without the configuration below {Prefix}, which could not be loaded yet", source.Prefix);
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
