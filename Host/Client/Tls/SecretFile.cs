namespace ActorEtcd.Host.Client.Tls;

/// <summary>
/// A password or key that may be rotated in its file. While the file is missing or empty, the last content stays in
/// use. A pipe is read only once.
/// </summary>
internal sealed class SecretFile
{
    private readonly string _path;
    private readonly bool _isPipe;
    private volatile byte[] _content;

    /// <exception cref="IOException">The file cannot be read.</exception>
    public SecretFile(string path)
    {
        using var file = File.OpenRead(path);
        using var content = new MemoryStream();
        file.CopyTo(content);
        (_path, _isPipe, _content) = (path, !file.CanSeek, content.ToArray());
    }

    public bool IsPipe => _isPipe;

    /// <summary>Returns the same array for as long as the content is unchanged.</summary>
    public byte[] Read()
    {
        try
        {
            if (!_isPipe && File.ReadAllBytes(_path) is [_, ..] now && !now.AsSpan().SequenceEqual(_content))
            {
                _content = now;
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // It may be in the middle of its replacement.
        }

        return _content;
    }

    /// <summary>The content without a byte order mark and final line breaks.</summary>
    public string ReadText()
    {
        using var reader = new StreamReader(new MemoryStream(Read()));
        return reader.ReadToEnd().TrimEnd('\r', '\n');
    }
}
