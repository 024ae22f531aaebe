namespace ActorEtcd.Host.Tools.Output;

/// <summary>A printer's output streams and formatting options.</summary>
/// <param name="Version">The etcdctl version to emulate.</param>
/// <param name="IsHex">Whether bytes, and ids where the format has them, are shown in hexadecimal.</param>
internal sealed record PrinterOptions(CtlWriter Out, CtlWriter Error, CtlVersion Version, bool IsHex);
