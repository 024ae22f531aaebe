using System.Collections.Immutable;

namespace ActorEtcd.Host.Tools.Proxy;

/// <summary>The v2 proxy's upstream members, in shuffled order. A failed member is skipped temporarily.</summary>
internal sealed class ProxyEndpoints(TimeSpan failureWait, TimeProvider time, Random random)
{
    private ImmutableArray<Endpoint> _endpoints = [];

    /// <summary>The endpoints that are not in their failure backoff.</summary>
    public IReadOnlyList<Uri> Available
    {
        get
        {
            var now = time.GetTimestamp();
            return [.. _endpoints.Where(one => one.IsAvailable(now)).Select(static one => one.Url)];
        }
    }

    /// <summary>Replaces the endpoint list and clears recorded failures.</summary>
    public void Replace(IEnumerable<Uri> urls)
    {
        var endpoints = urls.Select(static url => new Endpoint(url)).ToArray();
        random.Shuffle(endpoints);
        _endpoints = [.. endpoints];
    }

    /// <summary>Marks an endpoint as unavailable for the failure wait period.</summary>
    public void Failed(Uri url)
    {
        if (_endpoints.FirstOrDefault(one => one.Url == url) is { } endpoint)
        {
            endpoint.SkipUntil(time.GetTimestamp() + (long)(failureWait.TotalSeconds * time.TimestampFrequency));
        }
    }

    private sealed class Endpoint(Uri url)
    {
        private long _availableAt = long.MinValue;

        public Uri Url => url;

        public bool IsAvailable(long now) => Volatile.Read(ref _availableAt) <= now;

        public void SkipUntil(long moment) => Volatile.Write(ref _availableAt, moment);
    }
}
