using Google.Protobuf.Reflection;
using Etcd = ActorEtcd.Host.Protos.Etcdserverpb;
using Proto = ActorEtcd.Host.Protos;

namespace ActorEtcd.Host.Server.Api.Services;

/// <summary>The descriptors of the files that define the server's services.</summary>
internal static class ServiceDescriptors
{
    /// <summary>etcd's own services, in the order in which etcd's documents have them.</summary>
    public static readonly IReadOnlyList<FileDescriptor> Rpc =
    [
        Etcd.KvReflection.Descriptor,
        Etcd.WatchReflection.Descriptor,
        Etcd.LeaseReflection.Descriptor,
        Etcd.ClusterReflection.Descriptor,
        Etcd.MaintenanceReflection.Descriptor,
        Etcd.AuthReflection.Descriptor,
    ];

    public static readonly FileDescriptor Lock = Proto.V3lockpb.V3LockReflection.Descriptor;

    public static readonly FileDescriptor Election = Proto.V3electionpb.V3ElectionReflection.Descriptor;

    public static readonly MethodDescriptor UsageTop = Proto.Actoretcdpb.UsageReflection.Descriptor.Services[0].Methods[0];

    public static readonly IReadOnlyList<FileDescriptor> All =
    [
        .. Rpc,
        Lock,
        Election,
        UsageTop.File,
        Proto.Actoretcdpb.QuotaReflection.Descriptor,
        Proto.Actoretcdpb.StandbyReflection.Descriptor,
        Proto.Health.HealthReflection.Descriptor,
        Proto.ReflectionV1.ReflectionReflection.Descriptor,
        Proto.ReflectionV1Alpha.ReflectionReflection.Descriptor,
    ];
}
