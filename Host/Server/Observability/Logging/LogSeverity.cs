#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Host.Logging;

/// <summary>A log level, named as in etcd.</summary>
internal enum LogSeverity
{
    Debug,
    Info,
    Warn,
    Error,
    Fatal,
}
