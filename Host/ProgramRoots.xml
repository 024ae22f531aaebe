<!-- The native program's own types that are created by reflection. ILLink.Descriptors.xml cannot list them, because it
     is also in the package, and the trimmer warns of each assembly that an application lacks. -->
<linker>
  <assembly fullname="ActorEtcd.Api">
    <type fullname="ActorEtcd.Client.EtcdEvent" />
  </assembly>
  <assembly fullname="ActorEtcd.Backup">
    <type fullname="ActorEtcd.Host.Backup.Arbiter.BucketRecords" />
    <type fullname="ActorEtcd.Host.Backup.BackupActor" />
    <type fullname="ActorEtcd.Host.Backup.BackupPlugin" />
  </assembly>
  <!-- Only what a server creates. Applications keep this assembly whole. -->
  <assembly fullname="ActorEtcd.Member">
    <type fullname="ActorEtcd.Client.EtcdEventSerializer" />
    <type fullname="ActorEtcd.Client.EtcdExtension" />
    <type fullname="ActorEtcd.Client.EtcdWatchEnded" />
    <type fullname="ActorEtcd.Host.Member.Runtime.Duties.DutiesActor" />
    <type fullname="ActorEtcd.Host.Member.Runtime.Duties.LeavingActor" />
    <type fullname="ActorEtcd.Host.Member.Runtime.Duties.MemoryQuotaActor" />
    <type fullname="ActorEtcd.Host.Member.Runtime.Duties.NearQuotaActor" />
    <type fullname="ActorEtcd.Host.Member.Runtime.Duties.PromoterActor" />
    <type fullname="ActorEtcd.Host.Member.Runtime.Duties.PublisherActor" />
    <type fullname="ActorEtcd.Host.Member.Runtime.Launching.DrainActor" />
    <type fullname="ActorEtcd.Host.Member.Runtime.Launching.LaunchActor" />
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
  </assembly>
</linker>
