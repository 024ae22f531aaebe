<!-- What a trimmed application needs besides the server's ILLink.Descriptors.xml. Specs/Trimmed checks the list. -->
<linker>
  <assembly fullname="ActorEtcd.Primitives" preserve="all" />
  <assembly fullname="ActorEtcd.Core" preserve="all" />
  <assembly fullname="ActorEtcd.Storage" preserve="all" />
  <assembly fullname="ActorEtcd.Client" preserve="all" />
  <assembly fullname="ActorEtcd.Api" preserve="all" />
  <assembly fullname="ActorEtcd.Member" preserve="all" />
  <assembly fullname="Akka" preserve="all" />
  <assembly fullname="Akka.Coordination" preserve="all" />
  <assembly fullname="Akka.DependencyInjection" preserve="all" />
  <assembly fullname="Akka.Discovery" preserve="all" />
  <assembly fullname="Akka.Hosting" preserve="all" />
  <assembly fullname="Akka.Streams">
    <namespace fullname="Akka.Streams.Serialization" />
  </assembly>
  <assembly fullname="Google.Protobuf">
    <type fullname="Google.Protobuf.IMessage" />
  </assembly>
  <!-- ActorSystem.Create looks for an app.config. -->
  <assembly fullname="System.Configuration.ConfigurationManager" preserve="all" />
</linker>
