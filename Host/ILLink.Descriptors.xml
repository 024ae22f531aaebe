<!-- Keeps the types that Akka.NET creates from its reference configurations or by reflection; DescriptorsSpec checks the list. JSON,
     Akka.IO, Akka.Delivery and the DotNetty transport are omitted, because a member does not use them. -->
<linker>
  <assembly fullname="Akka">
    <namespace fullname="Akka" />
    <namespace fullname="Akka.Actor" />
    <namespace fullname="Akka.Actor.Internal" />
    <namespace fullname="Akka.Actor.Scheduler" />
    <namespace fullname="Akka.Actor.Setup" />
    <namespace fullname="Akka.Configuration" />
    <type fullname="Akka.Delivery.Internal.IDeliverySerializable" />
    <namespace fullname="Akka.Dispatch" />
    <namespace fullname="Akka.Dispatch.MessageQueues" />
    <namespace fullname="Akka.Dispatch.SysMsg" />
    <namespace fullname="Akka.Event" />
    <namespace fullname="Akka.Pattern" />
    <namespace fullname="Akka.Routing" />
    <type fullname="Akka.Serialization.ByteArraySerializer" />
    <type fullname="Akka.Serialization.NewtonSoftJsonSerializer" preserve="nothing" />
    <type fullname="Akka.Serialization.NullSerializer" />
    <namespace fullname="Akka.Tools.MatchHandler" />
    <namespace fullname="Akka.Util" />
    <namespace fullname="Akka.Util.Extensions" />
    <namespace fullname="Akka.Util.Internal" />
    <namespace fullname="Akka.Util.Internal.Collections" />
    <namespace fullname="Akka.Util.Reflection" />
    <namespace fullname="Helios.Concurrency" />
  </assembly>
  <assembly fullname="Akka.Remote">
    <namespace fullname="Akka.Remote" />
    <namespace fullname="Akka.Remote.Configuration" />
    <namespace fullname="Akka.Remote.Routing" />
    <namespace fullname="Akka.Remote.Serialization" />
    <namespace fullname="Akka.Remote.Transport" />
  </assembly>
  <assembly fullname="Akka.Cluster">
    <namespace fullname="Akka.Cluster" />
    <namespace fullname="Akka.Cluster.Configuration" />
    <namespace fullname="Akka.Cluster.Routing" />
    <namespace fullname="Akka.Cluster.SBR" />
    <namespace fullname="Akka.Cluster.Serialization" />
  </assembly>
  <assembly fullname="Akka.Persistence">
    <namespace fullname="Akka.Persistence" />
    <namespace fullname="Akka.Persistence.Journal" />
    <namespace fullname="Akka.Persistence.Serialization" />
    <namespace fullname="Akka.Persistence.Snapshot" />
  </assembly>
  <assembly fullname="ActorEtcd.Backup">
    <type fullname="ActorEtcd.Host.Backup.Arbiter.BucketRecords" />
    <type fullname="ActorEtcd.Host.Backup.BackupActor" />
    <type fullname="ActorEtcd.Host.Backup.BackupPlugin" />
  </assembly>
  <!-- Only what every server creates at its start. Applications keep this assembly whole. -->
  <assembly fullname="ActorEtcd.Member">
    <type fullname="ActorEtcd.Client.EtcdEvent" />
    <type fullname="ActorEtcd.Client.EtcdEventSerializer" />
    <type fullname="ActorEtcd.Client.EtcdExtension" />
    <type fullname="ActorEtcd.Client.EtcdWatchEnded" />
    <type fullname="ActorEtcd.Persistence.Transport.PeerTransport" />
  </assembly>
  <assembly fullname="ActorEtcd.Server">
    <type fullname="ActorEtcd.Host.Embedding.ServerPlugin" />
    <type fullname="ActorEtcd.Host.Logging.AkkaLastLogger" />
    <type fullname="ActorEtcd.Host.Logging.AkkaLogActor" />
    <type fullname="ActorEtcd.Host.Server.DueTimeScheduler" />
    <type fullname="ActorEtcd.Host.Server.SleepingPinnedDispatcher" />
  </assembly>
  <assembly fullname="ActorEtcd.Tools">
    <type fullname="ActorEtcd.Host.Tools.GrpcProxy.ProxyWatchHubActor" />
    <type fullname="ActorEtcd.Host.Tools.GrpcProxy.WatchRangeActor" />
  </assembly>
</linker>
