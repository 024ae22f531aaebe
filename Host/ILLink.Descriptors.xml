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
</linker>
