namespace ActorEtcd.Host.Member.AkkaPersistence;

/// <summary>Divides operations into transactions.</summary>
internal static class Batches
{
    /// <summary>Consecutive items within the limits of a request; a larger item is alone.</summary>
    public static IEnumerable<List<T>> Of<T>(IEnumerable<T> items, Func<T, long> sizeOf, PluginSettings settings)
    {
        var (batch, size) = (new List<T>(), 0L);
        foreach (var item in items)
        {
            var bytes = sizeOf(item) + PluginSettings.OpBytes;
            if (batch.Count == settings.OpsMax || (batch.Count > 0 && size + bytes > settings.RequestBytesMax))
            {
                yield return batch;
                (batch, size) = ([], 0);
            }

            batch.Add(item);
            size += bytes;
        }

        if (batch.Count > 0)
        {
            yield return batch;
        }
    }
}
