using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using ActorEtcd.Client;
using Microsoft.Extensions.Options;

namespace ActorEtcd.Host.Api.Configuration;

/// <summary>Options that are created once more if they have missed settings that the host's start then loads.</summary>
/// <remarks>All others keep their object, because frameworks and applications change it before the start.</remarks>
internal sealed class RenewableOptions<
    [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicParameterlessConstructor)] T>(
    IOptionsFactory<T> factory) : IOptions<T>
    where T : class
{
    private readonly Lock _gate = new();
    private volatile T? _value;
    private volatile bool _isStale;

    /// <summary>Each renews other options that were derived from these.</summary>
    private ImmutableHashSet<Action> _dependents = [];

    public T Value
    {
        get
        {
            if (EarlyReads.Reader is { } dependent)
            {
                ImmutableInterlocked.Update(ref _dependents, static (all, one) => all.Add(one), dependent);
            }

            return !_isStale && _value is { } value ? value : Create();
        }
    }

    private T Create()
    {
        lock (_gate)
        {
            if (_isStale)
            {
                (_value, _isStale) = (null, false);
            }

            var outer = EarlyReads.Reader;

            // The store has been opened with its options, and its own settings must not point others elsewhere.
            EarlyReads.Reader = typeof(T) == typeof(EtcdOptions) ? static () => { } : Renew;
            try
            {
                return _value ??= factory.Create(Options.DefaultName);
            }
            finally
            {
                EarlyReads.Reader = outer;
            }
        }
    }

    // Takes no lock: a thread that creates the options may be waiting for the container, which the start holds.
    private void Renew()
    {
        _isStale = true;
        foreach (var renew in Interlocked.Exchange(ref _dependents, []))
        {
            renew();
        }
    }
}
