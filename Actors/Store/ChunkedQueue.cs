namespace ActorEtcd.Store;

/// <summary>
/// A queue whose memory follows its length. One array would take three times as much while it doubles, and keep it.
/// </summary>
internal sealed class ChunkedQueue<T>
    where T : struct
{
    private const int ChunkLength = 1024;

    // Invariant: no chunk is empty.
    private readonly Queue<Queue<T>> _chunks = new();
    private Queue<T>? _last;

    public void Enqueue(T item)
    {
        if (_last is not { Count: > 0 and < ChunkLength })
        {
            _last = new Queue<T>(_chunks.Count == 0 ? 0 : ChunkLength);
            _chunks.Enqueue(_last);
        }

        _last.Enqueue(item);
    }

    public void Clear()
    {
        _chunks.Clear();
        _last = null;
    }

    public T Peek() => _chunks.Peek().Peek();

    public bool TryPeek(out T item)
    {
        item = default;
        return _chunks.TryPeek(out var first) && first.TryPeek(out item);
    }

    public T Dequeue() => (_chunks.Peek().Count == 1 ? _chunks.Dequeue() : _chunks.Peek()).Dequeue();
}
