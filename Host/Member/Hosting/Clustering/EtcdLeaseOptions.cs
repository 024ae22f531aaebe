using ActorEtcd.Host.Api.Workers;
using ActorEtcd.Host.Member.Runtime;
using ActorEtcd.Nodes;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Hosting.Coordination;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Client;

/// <summary>
/// The options of the Akka.Coordination lease. Pass them to <c>WithEtcdLease</c>, and as the <c>LeaseImplementation</c> of a singleton,
/// of sharding or of the split brain resolver.
/// </summary>
public sealed class EtcdLeaseOptions : LeaseOptionBase
{
    internal const string Path = "akka.etcd.coordination";

    /// <summary>
    /// The TTL: how long a crashed holder blocks the others. A holder loses the lease if it cannot renew for nine tenths of this time.
    /// 10 seconds by default.
    /// </summary>
    public TimeSpan HeartbeatTimeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>The time between renewals; less than half of <see cref="HeartbeatTimeout"/>, and a tenth by default.</summary>
    public TimeSpan? HeartbeatInterval { get; set; }

    /// <summary>How long an attempt to acquire or release the lease may take. 5 seconds by default.</summary>
    public TimeSpan OperationTimeout { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The time between the attempts of a singleton or a shard to acquire the lease. 1 second by default. <c>WithSingleton</c> ignores
    /// this setting, so pass it as <c>ClusterSingletonOptions.LeaseRetryInterval</c> too.
    /// </summary>
    public TimeSpan RetryInterval { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>A lease's key is this prefix followed by its name. <c>/akka/leases/</c> by default.</summary>
    public string? Prefix { get; set; }

    /// <summary>The HOCON path of the lease, <c>akka.etcd.coordination</c>.</summary>
    public override string ConfigPath => Path;

    /// <summary>The class of the lease, <see cref="EtcdLease"/>.</summary>
    public override Type Class => typeof(EtcdLease);

    /// <summary>Adds these options to the configuration, as <c>WithEtcdLease</c> does.</summary>
    /// <exception cref="ConfigurationException">An option is invalid; the message names it.</exception>
    public override void Apply(AkkaConfigurationBuilder builder, Setup? setup = null)
    {
        var interval = HeartbeatInterval ?? HeartbeatTimeout / 10;
        var hocon = $$"""
            {{Path}} {
              heartbeat-timeout = {{Duration(HeartbeatTimeout, nameof(HeartbeatTimeout))}}
              heartbeat-interval = {{Duration(interval, nameof(HeartbeatInterval))}}
              lease-operation-timeout = {{Duration(OperationTimeout, nameof(OperationTimeout))}}
              {{(Prefix is null ? null : $"prefix = {MemberHocon.Quote(Prefix)}")}}
            }
            akka.cluster.singleton.lease-retry-interval = {{Duration(RetryInterval, nameof(RetryInterval))}}
            akka.cluster.sharding.lease-retry-interval = {{Duration(RetryInterval, nameof(RetryInterval))}}
            """;
        if (!TimeToLiveOption.IsValid(HeartbeatTimeout))
        {
            throw new ConfigurationException(
                $"{nameof(EtcdLeaseOptions)}.{nameof(HeartbeatTimeout)} {TimeToLiveOption.Range}");
        }

        if (interval >= HeartbeatTimeout / 2)
        {
            throw new ConfigurationException($"{nameof(EtcdLeaseOptions)}.{nameof(HeartbeatInterval)} must be less than half of {nameof(HeartbeatTimeout)}");
        }

        // Without a store, the start fails here, and not only the first actor that asks for a lease.
        builder.AddHocon(ConfigurationFactory.ParseString(hocon), HoconAddMode.Prepend)
            .AddHocon(EtcdConfig.Default(), HoconAddMode.Append)
            .StartActors(static (system, _) => { Etcd.Get(system); });
    }

    private static string Duration(TimeSpan time, string option) => time.TotalMilliseconds is >= 1 and <= int.MaxValue
        ? FormattableString.Invariant($"{(long)time.TotalMilliseconds}ms")
        : throw new ConfigurationException($"{nameof(EtcdLeaseOptions)}.{option} must be between 1 ms and 24 days");
}
