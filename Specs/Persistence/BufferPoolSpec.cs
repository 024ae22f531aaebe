using System.Runtime.CompilerServices;
using ActorEtcd.Persistence;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Persistence;

public sealed class BufferPoolSpec
{
    [Fact]
    public async Task Large_buffer_that_was_returned_is_freed_by_a_full_collection()
    {
        var buffer = RentAndReturn();

        // Another thread may be using the pool during a collection. The shared pool would keep the buffer for 30 s or more.
        await Poll.UntilAsync("the buffer to be freed", TimeSpan.FromSeconds(25), () =>
        {
            GC.Collect();
            return Task.FromResult(!buffer.IsAlive);
        });
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference RentAndReturn()
    {
        var buffer = BufferPool.Rent(64 << 20);
        BufferPool.Return(buffer);
        return new WeakReference(buffer);
    }
}
