using System.ComponentModel;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Host.Logging;

/// <summary>A log level, named as in etcd.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum LogSeverity
{
    Debug,
    Info,
    Warn,
    Error,
    Fatal,
}
