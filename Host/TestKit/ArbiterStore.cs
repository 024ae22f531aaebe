using ActorEtcd.Host.Member.Arbiter;

namespace ActorEtcd.TestKit;

/// <summary>One member's connection to the arbiter in memory.</summary>
/// <param name="records">Shared by the members, and guarded by its own lock.</param>
internal sealed class ArbiterStore(Dictionary<string, string> records, Func<bool> isReachable) : IRecordStore
{
    public string? Read(string name) => Change(name, static text => text);

    public string? Swap(string name, string? expected, string replacement)
        => Change(name, text => text == expected ? replacement : text);

    public void Delete(string name) => Change(name, static _ => null);

    public void Dispose()
    {
        // The member's next launch uses it again.
    }

    private string? Change(string name, Func<string?, string?> change)
    {
        lock (records)
        {
            if (!isReachable())
            {
                throw new IOException("the test has made it unreachable");
            }

            records.Remove(name, out var before);
            return change(before) is { } after ? records[name] = after : null;
        }
    }
}
