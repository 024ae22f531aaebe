using System.Diagnostics;
using ActorEtcd.Persistence.Platform;

namespace ActorEtcd.Host.Server.Observability.Metrics;

/// <summary>The metrics that Prometheus' own client libraries give every process.</summary>
internal static class ProcessMetrics
{
    public static void Register(MetricRegistry registry)
    {
        registry.CounterOf(
            "process_cpu_seconds_total",
            "Total user and system CPU time spent in seconds.",
            () => Of(process => process.TotalProcessorTime.TotalSeconds));
        registry.GaugeOf(
            "process_resident_memory_bytes", "Resident memory size in bytes.", () => Of(process => process.WorkingSet64));
        registry.GaugeOf(
            "process_virtual_memory_bytes",
            "Virtual memory size in bytes.",
            () => Of(process => process.VirtualMemorySize64));
        registry.GaugeOf(
            "process_start_time_seconds",
            "Start time of the process since unix epoch in seconds.",
            () => Of(process => new DateTimeOffset(process.StartTime).ToUnixTimeMilliseconds() / 1000.0));
        registry.GaugeOf("process_open_fds", "Number of open file descriptors.", OpenFiles);
        registry.GaugeOf("process_max_fds", "Maximum number of open file descriptors.", OpenFilesMax);
        registry.GaugeOf("os_fd_used", "Number of open file descriptors.", OpenFiles);
        registry.GaugeOf("os_fd_limit", "Maximum number of open file descriptors.", OpenFilesMax);
    }

    private static double Of(Func<Process, double> read)
    {
        using var process = Process.GetCurrentProcess();
        return read(process);
    }

    private static double OpenFiles() => FileDescriptors.Count() ?? double.NaN;

    private static double OpenFilesMax() => FileDescriptors.SoftLimit() ?? double.NaN;
}
