using System.IO.Pipelines;

namespace ActorEtcd.Specs.Host.Fuzzing;

/// <summary>A parser with its valid inputs and its oracle. Every subclass is fuzzed by <see cref="FuzzSpec"/>.</summary>
internal abstract class FuzzTarget : IDisposable
{
    /// <summary>The number of inputs in the short run, chosen to take under a second.</summary>
    public virtual int ShortRunInputs => 4000;

    public abstract IEnumerable<FuzzInput> Seeds(Random random);

    public virtual byte[] Assemble(FuzzInput input) => Concat(input.Parts);

    /// <summary>Parses the bytes and compares the result with the oracle. Any exception is a finding.</summary>
    /// <returns>Whether the parser accepted them.</returns>
    public abstract bool Check(string kind, byte[] bytes);

    public virtual void Dispose()
    {
    }

    protected static byte[] Concat(IEnumerable<byte[]> parts)
    {
        using var whole = new MemoryStream();
        foreach (byte[] part in parts)
        {
            whole.Write(part);
        }

        return whole.ToArray();
    }

    /// <summary>Writes a file in place, because replacing one makes some file systems flush it.</summary>
    protected static void Overwrite(string path, byte[] bytes)
    {
        using FileStream file = File.OpenWrite(path);
        file.Write(bytes);
        file.SetLength(bytes.Length);
    }

    /// <summary>Runs a parser that may throw only <typeparamref name="TError"/>; null if it did.</summary>
    protected static T? Try<T, TError>(Func<T> parse)
        where T : class
        where TError : Exception
    {
        try
        {
            return parse();
        }
        catch (TError)
        {
            return null;
        }
    }

    /// <summary>The size of the fragments in which the bytes arrive. It depends only on them, so that a finding can be repeated.</summary>
    protected static int FragmentBytes(byte[] bytes) => bytes.Length % 3 == 0 ? Math.Max(1, bytes.Length) : 1 + (bytes.Length % 61) + (bytes.Length / 64);

    /// <summary>Runs a reader on this thread while the bytes arrive in fragments.</summary>
    protected static T Feed<T>(byte[] bytes, int fragmentBytes, Func<PipeReader, Task<T>> read)
    {
        var pipe = new Pipe(new PipeOptions(null, PipeScheduler.Inline, PipeScheduler.Inline, 0, 0, 32, useSynchronizationContext: false));
        Task<T> reading = read(pipe.Reader);
        foreach (byte[] fragment in bytes.Chunk(fragmentBytes))
        {
            pipe.Writer.WriteAsync(fragment).AsTask().GetAwaiter().GetResult();
        }

        pipe.Writer.Complete();
        T result = reading.GetAwaiter().GetResult();
        pipe.Reader.Complete();
        return result;
    }
}
