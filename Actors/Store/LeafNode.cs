using System.Runtime.CompilerServices;

namespace ActorEtcd.Store;

/// <summary>Keys with their histories.</summary>
internal sealed class LeafNode(long epoch, RevisionList revisions) : TreeNode(epoch)
{
    private LeafSlots _slots;

    /// <summary>The number of reachable changes. The list may also hold compacted ones.</summary>
    public int Kept { get; private set; }

    /// <summary>The changes of this leaf's keys. Copies and split halves of a leaf may share the list.</summary>
    public RevisionList Revisions { get; private set; } = revisions;

    public Span<LeafSlot> All => _slots;

    public Span<LeafSlot> Slots => All[..Count];

    public override long HeapBytes
        => Unsafe.SizeOf<LeafSlots>() + ((long)(Revisions.Count + RevisionList.ChunkLength) * MemoryCost.Change);

    public override LeafNode Clone(long epoch)
    {
        var copy = new LeafNode(epoch, Revisions)
        {
            Count = Count,
            Live = Live,
            LiveSince = LiveSince,
            Skip = Skip,
            Kept = Kept,
        };
        Slots.CopyTo(copy.All);
        return copy;
    }

    /// <summary>The first slot whose key is not below the given one.</summary>
    public int LowerBound(ReadOnlySpan<byte> key)
    {
        var slots = Slots;
        var low = 0;
        var high = slots.Length;
        if (Skip > 0 && high > 0)
        {
            var place = KeyDigest.Place(key, slots[0].Key.AsSpan(0, Skip));
            if (place != 0)
            {
                return place < 0 ? 0 : high;
            }
        }

        var digest = KeyDigest.Of(key, Skip);
        while (low < high)
        {
            var middle = (low + high) >>> 1;
            ref readonly var slot = ref slots[middle];
            if (slot.Digest < digest
                || (slot.Digest == digest && slot.Key.AsSpan().SequenceCompareTo(key) < 0))
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        return low;
    }

    public bool Holds(int index, ReadOnlySpan<byte> key) =>
        index < Count && _slots[index].Key.AsSpan().SequenceEqual(key);

    public RevisionNode HeadOf(int index, SegmentTable segments) =>
        new(segments, Revisions, Slots[index].Head, Slots[index].Dropped);

    public void Insert(int index, byte[] key, RevisionEntry change)
    {
        All[index..Count].CopyTo(All[(index + 1)..]);
        ref var slot = ref _slots[index];
        slot = new LeafSlot { Digest = KeyDigest.Of(key, Skip), Key = key };
        slot.SetHead(Revisions.Add(change, RevisionList.None), change.IsTombstone);
        Kept++;
        Count++;
        var common = Count == 1 ? key.Length : key.AsSpan().CommonPrefixLength(_slots[index == 0 ? 1 : 0].Key);
        if (common < Skip || Count == 1)
        {
            Digest(common);
        }

        Live += change.IsTombstone ? 0 : 1;
        LiveSince = Math.Max(LiveSince, change.Main);
    }

    public void RemoveAt(int index)
    {
        Kept -= ChangesOf(Slots.Slice(index, 1));
        Live -= _slots[index].IsTombstone ? 0 : 1;
        All[(index + 1)..Count].CopyTo(All[index..]);
        Count--;
        All[Count] = default;
        Tidy();
    }

    /// <summary>Adds a new newest change to a key.</summary>
    public void Push(int index, RevisionEntry change)
    {
        ref var slot = ref _slots[index];
        Live += (change.IsTombstone ? 0 : 1) - (slot.IsTombstone ? 0 : 1);
        LiveSince = change.IsTombstone == slot.IsTombstone ? LiveSince : Math.Max(LiveSince, change.Main);
        slot.SetHead(Revisions.Add(change, slot.Head), change.IsTombstone);
        Kept++;
    }

    /// <summary>Removes the newest change of a key that has older ones.</summary>
    public void Pop(int index)
    {
        ref var slot = ref _slots[index];
        var head = Revisions[slot.Head].Prev;
        var isTombstone = Revisions[head].IsTombstone;
        Live += (isTombstone ? 0 : 1) - (slot.IsTombstone ? 0 : 1);
        Kept--;
        slot.SetHead(head, isTombstone);
        Tidy();
    }

    /// <summary>Keeps only the given number of newest changes of a key.</summary>
    public void KeepNewest(int index, int count)
    {
        // They stay in place. With a copy of them, a compaction would enlarge the index just when the memory is full.
        var dropped = ChangesOf(Slots.Slice(index, 1)) - count;
        _slots[index].Dropped += dropped;
        Kept -= dropped;
        Tidy();
    }

    public void TakeAll(LeafNode right)
    {
        var added = All.Slice(Count, right.Count);
        right.Slots.CopyTo(added);
        if (right.Kept <= Kept)
        {
            Move(added, right.Revisions, Revisions);
        }
        else
        {
            Move(Slots, Revisions, right.Revisions);
            Revisions = right.Revisions;
        }

        Kept += right.Kept;
        Count += right.Count;
        Live += right.Live;
        LiveSince = Math.Max(LiveSince, right.LiveSince);
        RecomputeDigest();
        Tidy();
    }

    /// <summary>Moves the slots from the index on into a new right neighbour.</summary>
    public LeafNode SplitAt(int index)
    {
        var right = new LeafNode(Epoch, Revisions) { Count = Count - index, LiveSince = LiveSince };
        var moved = Slots[index..];
        moved.CopyTo(right.All);
        foreach (ref readonly var slot in moved)
        {
            right.Live += slot.IsTombstone ? 0 : 1;
        }

        right.Kept = ChangesOf(moved);
        moved.Clear();
        Count = index;
        Live -= right.Live;
        Kept -= right.Kept;

        // The side with fewer changes gets a list of its own: a key with a long history is not copied with each split near it.
        var smaller = right.Kept <= Kept ? right : this;
        var own = new RevisionList();
        Move(smaller.Slots, Revisions, own);
        smaller.Revisions = own;
        Tidy();
        right.Tidy();
        RecomputeDigest();
        right.RecomputeDigest();
        return right;
    }

    private int ChangesOf(ReadOnlySpan<LeafSlot> slots)
    {
        var changes = 0;
        foreach (ref readonly var slot in slots)
        {
            changes += Revisions[slot.Head].Older + 1 - slot.Dropped;
        }

        return changes;
    }

    // The cost of copying is amortized over the dropped changes. MemoryCost.Change allows for those that remain.
    private void Tidy()
    {
        if (Revisions.Count - Kept > (Kept / 4) + (RevisionList.ChunkLength / 2))
        {
            var tidied = new RevisionList();
            Move(Slots, Revisions, tidied);
            Revisions = tidied;
        }
    }

    private static void Move(Span<LeafSlot> slots, RevisionList from, RevisionList to)
    {
        foreach (ref var slot in slots)
        {
            slot.SetHead(to.AddNewest(from, slot.Head, from[slot.Head].Older + 1 - slot.Dropped), slot.IsTombstone);
            slot.Dropped = 0;
        }
    }

    private void RecomputeDigest()
    {
        if (Count > 0)
        {
            Digest(_slots[0].Key.AsSpan().CommonPrefixLength(_slots[Count - 1].Key));
        }
    }

    private void Digest(int skip)
    {
        Skip = skip;
        foreach (ref var slot in Slots)
        {
            slot.Digest = KeyDigest.Of(slot.Key, skip);
        }
    }
}
