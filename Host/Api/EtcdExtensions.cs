using System.Text.Json;
using ActorEtcd.Host.Api;
using ActorEtcd.Host.Api.Json;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Client;

/// <summary>Operations that are built on <see cref="IEtcd"/>, and so pass through a decorator or a fake.</summary>
public static partial class EtcdExtensions
{
    /// <summary>Starts building a transaction, which is sent through <see cref="IEtcd.CommitAsync"/>.</summary>
    public static EtcdTransaction Transaction(this IEtcd etcd) => new(etcd, [], [], []);

    /// <summary>Writes a key without a lease, like <see cref="Etcd.PutAsync"/>.</summary>
    /// <returns>The revision of the write.</returns>
    public static Task<long> PutAsync(this IEtcd etcd, Bytes key, Bytes value, CancellationToken cancellationToken)
        => etcd.PutAsync(key, value, LeaseId.None, cancellationToken);

    /// <summary>Reads a key whose value is JSON. By default, names ignore case and public fields count.</summary>
    /// <returns>The value, or the type's default if the key does not exist.</returns>
    /// <exception cref="JsonException">The value is not JSON of this type.</exception>
    public static async Task<T?> GetJsonAsync<T>(
        this IEtcd etcd,
        Bytes key,
        JsonSerializerOptions? options = null,
        CancellationToken cancellationToken = default)
    {
        var type = JsonDefaults.TypeOf<T>(options ?? JsonDefaults.Lenient);
        var entry = await etcd.GetAsync(key, cancellationToken).ConfigureAwait(false);
        return entry is null ? default : JsonDefaults.Read(entry, type);
    }

    /// <summary>Reads a key like <see cref="GetJsonAsync"/>, with the revision for a conditional write.</summary>
    /// <returns>The entry, or null if the key does not exist.</returns>
    /// <inheritdoc cref="GetJsonAsync" path="/exception"/>
    public static async Task<EtcdEntry<T>?> GetJsonEntryAsync<T>(
        this IEtcd etcd,
        Bytes key,
        JsonSerializerOptions? options = null,
        CancellationToken cancellationToken = default)
        => (await etcd.GetAsync(key, cancellationToken).ConfigureAwait(false))?.AsJson<T>(options);

    /// <summary>Reads the JSON value of an entry from a scan, a transaction or a watch.</summary>
    /// <inheritdoc cref="GetJsonAsync" path="/exception"/>
    public static EtcdEntry<T> AsJson<T>(this EtcdEntry entry, JsonSerializerOptions? options = null)
    {
        var value = JsonDefaults.Read(entry, JsonDefaults.TypeOf<T>(options ?? JsonDefaults.Lenient));
        return new(entry.Key, value!, entry.ModRevision, entry.Lease);
    }

    /// <summary>Writes a value as JSON, like <see cref="Etcd.PutAsync"/>.</summary>
    /// <returns>The revision of the write.</returns>
    public static Task<long> PutJsonAsync<T>(
        this IEtcd etcd,
        Bytes key,
        T value,
        LeaseId lease = default,
        JsonSerializerOptions? options = null,
        CancellationToken cancellationToken = default)
        => etcd.PutAsync(key, JsonDefaults.Write(value, options), lease, cancellationToken);

    /// <summary>Changes a JSON value atomically. It keeps its lease, and the properties that the type lacks.</summary>
    /// <remarks>
    /// An update edits a value and never replaces it. What the type cannot see stays with its object. Anything doubtful
    /// is refused.
    /// </remarks>
    /// <param name="update">
    /// Takes the current value, or the type's default for a missing key. Called again if another writer came first.
    /// </param>
    /// <returns>The value that was written.</returns>
    /// <exception cref="JsonException">The type would drop or alter a stored value. Nothing was written.</exception>
    /// <exception cref="EtcdException">As for a put: after a timeout, the update may have been applied once.</exception>
    public static Task<T> UpdateAsync<T>(
        this IEtcd etcd,
        Bytes key,
        Func<T?, T> update,
        JsonSerializerOptions? options = null,
        CancellationToken cancellationToken = default)
        => UpdateOrCreateAsync(etcd, key, update, timeToLive: null, skipsNull: false, options, cancellationToken);

    /// <summary>Changes a JSON value like <see cref="UpdateAsync"/>, but a key that it creates expires.</summary>
    /// <param name="timeToLive">
    /// Rounded up to whole seconds and to the cluster's minimum. It has no effect on a key that exists.
    /// </param>
    /// <returns>The value that was written.</returns>
    /// <inheritdoc cref="UpdateAsync" path="/exception"/>
    public static Task<T> UpdateExpiringAsync<T>(
        this IEtcd etcd,
        Bytes key,
        Func<T?, T> update,
        TimeSpan timeToLive,
        JsonSerializerOptions? options = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(timeToLive, TimeSpan.Zero);
        return UpdateOrCreateAsync(etcd, key, update, timeToLive, skipsNull: false, options, cancellationToken);
    }

    /// <summary>Changes a JSON value like <see cref="UpdateAsync"/>, unless the function returns null.</summary>
    /// <param name="update">Returns null to write nothing. For a value type, use its nullable form.</param>
    /// <param name="timeToLive">If set, a key that this call creates expires.</param>
    /// <returns>The value that was written, or null if nothing was.</returns>
    /// <inheritdoc cref="UpdateAsync" path="/exception"/>
    public static Task<T?> TryUpdateAsync<T>(
        this IEtcd etcd,
        Bytes key,
        Func<T?, T?> update,
        TimeSpan? timeToLive = null,
        JsonSerializerOptions? options = null,
        CancellationToken cancellationToken = default)
    {
        if (timeToLive is { } lifetime)
        {
            ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(lifetime, TimeSpan.Zero, nameof(timeToLive));
        }

        return UpdateOrCreateAsync<T?>(etcd, key, update, timeToLive, skipsNull: true, options, cancellationToken);
    }

    private static async Task<T> UpdateOrCreateAsync<T>(
        IEtcd etcd,
        Bytes key,
        Func<T?, T> update,
        TimeSpan? timeToLive,
        bool skipsNull,
        JsonSerializerOptions? options,
        CancellationToken cancellationToken)
    {
        var type = JsonDefaults.TypeOf<T>(options ?? JsonDefaults.Exact);
        return await KeyTurns.Of(etcd).RunAsync(key, SwapAsync, cancellationToken).ConfigureAwait(false);

        async Task<T> SwapAsync()
        {
            var entry = await etcd.GetAsync(key, cancellationToken).ConfigureAwait(false);
            while (true)
            {
                var (value, json) = entry is null ? Written(update(default)) : Edited(entry);
                if (skipsNull && value is null)
                {
                    return value;
                }

                var lease = entry is null && timeToLive is { } lifetime
                    ? await etcd.GrantExpiringLeaseAsync(lifetime, cancellationToken).ConfigureAwait(false)
                    : entry?.Lease ?? LeaseId.None;
                var result = await etcd.Transaction()
                    .IfUnchanged(key, entry?.ModRevision ?? 0)
                    .ThenPut(key, json, lease)
                    .ElseGet(key)
                    .CommitAsync(cancellationToken).ConfigureAwait(false);
                if (result.Succeeded)
                {
                    return value;
                }

                entry = result.Entries.FirstOrDefault();
            }
        }

        (T, Bytes) Written(T value) => (value, JsonDefaults.Write(value, type));

        (T, Bytes) Edited(EtcdEntry entry)
        {
            try
            {
                return JsonRoundTrip.Update(JsonDefaults.JsonOf(entry), update, type, skipsNull);
            }
            catch (JsonException refusal)
            {
                throw JsonDefaults.Naming(key, refusal);
            }
        }
    }
}
