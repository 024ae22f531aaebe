namespace ActorEtcd.Specs.Processes.Support;

/// <summary>The lines that a process wrote, in the order in which they were read. Beyond the limit, the oldest are dropped.</summary>
internal sealed class ProcessLog(int linesMax = int.MaxValue)
{
    private readonly Lock _gate = new();
    private readonly Queue<(long Number, bool IsError, string Text)> _lines = new();
    private TaskCompletionSource? _added;
    private long _count;

    /// <summary>The lines of both streams.</summary>
    public IReadOnlyList<string> Lines => Select(isError: null);

    public IReadOnlyList<string> Output => Select(isError: false);

    public IReadOnlyList<string> Errors => Select(isError: true);

    /// <summary>Completes when the next line is added.</summary>
    public Task Added
    {
        get
        {
            lock (_gate)
            {
                return (_added ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
            }
        }
    }

    public void Add(string line, bool isError = false)
    {
        lock (_gate)
        {
            _lines.Enqueue((_count++, isError, line));
            if (_lines.Count > linesMax)
            {
                _lines.Dequeue();
            }

            _added?.SetResult();
            _added = null;
        }
    }

    /// <summary>Finds the first line of standard error from a position on that contains the text, and advances the position.</summary>
    public string? FindError(string text, ref long position)
    {
        lock (_gate)
        {
            foreach ((long number, bool isError, string line) in _lines)
            {
                if (number >= position && isError && line.Contains(text, StringComparison.Ordinal))
                {
                    position = number + 1;
                    return line;
                }
            }

            position = _count;
            return null;
        }
    }

    /// <summary>The last lines, for failure messages.</summary>
    public string Tail() => string.Join('\n', Lines.TakeLast(400));

    public override string ToString() => string.Join('\n', Lines);

    private string[] Select(bool? isError)
    {
        lock (_gate)
        {
            return [.. _lines.Where(line => isError is null || line.IsError == isError).Select(static line => line.Text)];
        }
    }
}
