using System.Text;
using ActorEtcd.Host.Client.Text;

namespace ActorEtcd.Host.Tools.Output;

/// <summary>Reads standard input as text, keeping every byte: see <see cref="LosslessUtf8"/>.</summary>
#pragma warning disable CA1001 // The reader does not own the stream.
internal sealed class LineInput(Stream input)
#pragma warning restore CA1001
{
    // Latin-1 maps each byte to one character.
    private readonly StreamReader _reader = new(input, Encoding.Latin1, detectEncodingFromByteOrderMarks: false);

    /// <summary>Returns the next line without its line ending, or null at end of input.</summary>
    public string? ReadLine() => _reader.ReadLine() is { } line ? Decode(line) : null;

    public string ReadToEnd() => Decode(_reader.ReadToEnd());

    /// <summary>Returns the next line without its newline, or null at end of input. As in etcdctl, an unterminated last line is ignored.</summary>
    public async Task<string?> ReadTerminatedLineAsync()
    {
        var line = new StringBuilder();
        var one = new char[1];
        while (await _reader.ReadAsync(one).ConfigureAwait(false) > 0)
        {
            if (one[0] == '\n')
            {
                return Decode(line.ToString());
            }

            line.Append(one[0]);
        }

        return null;
    }

    private static string Decode(string latin1) => LosslessUtf8.Decode(Encoding.Latin1.GetBytes(latin1));
}
