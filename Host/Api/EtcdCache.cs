using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using ActorEtcd.Host.Api;
using ActorEtcd.Host.Api.Json;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Client;

/// <summary>
/// The JSON values of a prefix in memory, from <see cref="EtcdExtensions.CacheAsync"/>. It follows the store through
/// outages and compactions, and may lag behind it like a watch. It is thread-safe; do not modify its values.
/// </summary>
/// <remarks>
/// If it can no longer follow, as after the loss of a permission, its contents throw that <see cref="EtcdException"/>.
/// </remarks>
public sealed class EtcdCache<T> : IAsyncDisposable, ILiveHandle
{
    private readonly IEtcd _etcd;
    private readonly JsonTypeInfo<T> _type;
    private readonly CancellationTokenSource _disposed = new();
    private readonly Task _following;

    /// <summary>Only the follower replaces it, and then completes the old one's <see cref="State.Next"/>.</summary>
    private volatile State _state = new(0, ImmutableSortedDictionary<Bytes, T>.Empty, State.NoErrors);

    private EtcdCache(IEtcd etcd, EtcdRange range, JsonTypeInfo<T> type)
    {
        (_etcd, _type) = (etcd, type);
        _following = FollowAsync(range);
    }

    /// <summary>The values by their whole keys, all of one revision. A change yields another dictionary.</summary>
    public ImmutableSortedDictionary<Bytes, T> Values => Current.Values;

    /// <summary>The keys that <see cref="Values"/> lacks because they do not hold JSON of this type.</summary>
    public ImmutableSortedDictionary<Bytes, JsonException> Errors => Current.Errors;

    /// <summary>The revision of the latest listing or change.</summary>
    public long Revision => Current.Revision;

    /// <summary>Whether the store is known to be out of reach, so that changes may be missing.</summary>
    public bool IsStale => _state.End is not null || (_etcd.Health is { IsHealthy: false, Reason: var reason }
        && reason != EtcdHealth.Connecting && !reason.StartsWith(EtcdHealth.OutOfSpace, StringComparison.Ordinal));

    private State Current => _state.OrThrow();

    /// <summary>Waits until the cache has a write to its prefix, or with <c>Revision + 1</c> for any change.</summary>
    /// <param name="revision">Writes to other keys do not advance the cache.</param>
    public async Task WaitForRevisionAsync(long revision, CancellationToken cancellationToken = default)
    {
        for (var state = Current; state.Revision < revision; state = Current)
        {
            await state.Next.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Ends the watch.</summary>
    public async ValueTask DisposeAsync()
    {
        await _disposed.CancelAsync().ConfigureAwait(false);
        await _following.ConfigureAwait(false);
    }

    internal static async Task<EtcdCache<T>> StartAsync(
        IEtcd etcd, EtcdRange range, JsonTypeInfo<T> type, CancellationToken cancellationToken)
    {
        var cache = new EtcdCache<T>(etcd, range, type);
        try
        {
            await cache.WaitForRevisionAsync(1, cancellationToken).ConfigureAwait(false);
            return cache;
        }
        catch
        {
            await cache.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    private async Task FollowAsync(EtcdRange range)
    {
        Exception end = new EtcdException(EtcdError.Stopped);
        try
        {
            await foreach (var update in _etcd.ListAndWatchAsync(range, _disposed.Token).ConfigureAwait(false))
            {
                Publish(Apply(update));
            }
        }
        catch (Exception failure)
        {
            // A cancellation comes from the disposal, or from a host that stops.
            end = failure is OperationCanceledException ? end : failure;
        }

        end = _disposed.IsCancellationRequested ? new ObjectDisposedException(nameof(EtcdCache<>)) : end;
        Publish(new(0, ImmutableSortedDictionary<Bytes, T>.Empty, State.NoErrors, end));
    }

    private State Apply(EtcdUpdate update)
    {
        var values = (update.IsListing ? _state.Values.Clear() : _state.Values).ToBuilder();
        var errors = (update.IsListing ? State.NoErrors : _state.Errors).ToBuilder();
        foreach (var change in update.Events)
        {
            values.Remove(change.Key);
            errors.Remove(change.Key);
            try
            {
                if (!change.IsDelete)
                {
                    values[change.Key] = JsonDefaults.Read(change.Entry, _type)!;
                }
            }
            catch (Exception invalid) when (invalid is not OutOfMemoryException)
            {
                // The type's constructor may refuse a value too.
                errors[change.Key] = invalid as JsonException ?? JsonDefaults.Naming(change.Key, invalid);
            }
        }

        return new(update.Revision, values.ToImmutable(), errors.ToImmutable());
    }

    private void Publish(State next)
    {
        var previous = _state;
        _state = next;
        previous.Next.SetResult();
    }

    /// <param name="End">Why the cache no longer follows the store.</param>
    private sealed record State(
        long Revision,
        ImmutableSortedDictionary<Bytes, T> Values,
        ImmutableSortedDictionary<Bytes, JsonException> Errors,
        Exception? End = null)
    {
        public static ImmutableSortedDictionary<Bytes, JsonException> NoErrors
            => ImmutableSortedDictionary<Bytes, JsonException>.Empty;

        public TaskCompletionSource Next { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public State OrThrow() => End is null ? this : throw End;
    }
}
