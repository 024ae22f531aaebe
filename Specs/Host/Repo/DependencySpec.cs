using System.Reflection;
using System.Text.RegularExpressions;
using System.Xml.Linq;
using ActorEtcd.Client;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Host.Repo;

/// <summary>Checks the allowed dependencies.</summary>
public sealed partial class DependencySpec
{
    /// <summary>Files below Actors that touch Akka and are no actors, each with the reason.</summary>
    private static readonly Dictionary<string, string> KnowAkka = new()
    {
        ["Actors/Apply/ApplyMessages.cs"] = "messages that carry an IActorRef",
        ["Actors/Nodes/EtcdConfig.cs"] = "reads HOCON into settings, once",
        ["Actors/HoconSwitch.cs"] = "reads a boolean of HOCON",
        ["Actors/HoconText.cs"] = "reads a text of HOCON",
        ["Actors/Client/EtcdNode.cs"] = "the edge between tasks and actors",
        ["Actors/Client/EtcdNode.Backup.cs"] = "the edge",
        ["Actors/Client/EtcdNode.Leases.cs"] = "the edge",
        ["Actors/Client/EtcdNode.Memory.cs"] = "the edge",
        ["Actors/Client/QuotaCompactor.cs"] = "the edge",
        ["Actors/Client/EtcdNode.Reads.cs"] = "the edge",
        ["Actors/Client/WriteAdmission.cs"] = "the edge",
        ["Actors/Dispatch/LostRequests.cs"] = "an IActorRef without an actor, which hears of dead letters",
        ["Actors/Nodes/NodeActors.cs"] = "a record of IActorRefs",
        ["Actors/Messages/Proposer.cs"] = "notifies the request batcher",
        ["Actors/Messages/SubmitMessages.cs"] = "a waiting read that notifies an actor when it is complete",
        ["Actors/Dispatch/INodeMessage.cs"] = "messages that no log mentions",
        ["Actors/Dispatch/ConsensusExecutorConfigurator.cs"] = "an executor of a dispatcher",
        ["Actors/Dispatch/RelayExecutor.cs"] = "an executor of a dispatcher",
        ["Actors/Dispatch/RelayExecutorConfigurator.cs"] = "an executor of a dispatcher",
        ["Actors/Lease/PeerReply.cs"] = "a waiting request that notifies an actor when it is complete",
        ["Actors/Client/EtcdNode.Members.cs"] = "the edge",
        ["Actors/Client/EtcdNode.V2.cs"] = "the edge",
        ["Actors/Members/MemberAddresses.cs"] = "member ids to addresses of Akka.Remote",
        ["Actors/Checkpoints/FetchMessages.cs"] = "a message that carries an IActorRef",
        ["Actors/Members/IPeerDirectory.cs"] = "member ids to IActorRefs",
        ["Actors/Members/RemotePeerDirectory.cs"] = "member ids to IActorRefs",
        ["Actors/Watch/MarkedWatchers.cs"] = "wakes a stream's actor",
        ["Actors/Watch/UpdateQueue.cs"] = "tells a stream's actor that it has drained",
        ["Actors/Watch/WatchMessages.cs"] = "messages that carry an IActorRef",
    };

    [Fact]
    public void Only_actors_and_listed_files_touch_akka()
    {
        string[] found =
        [
            .. Repository.Files("Actors", ".cs")
                .Where(file => !ActorFile().IsMatch(file) && !KnowAkka.ContainsKey(file) && Akka().IsMatch(Repository.Code(file)))
                .Select(file => $"{file}: decisions are plain C#; move what needs Akka into an actor"),
            .. KnowAkka.Keys
                .Where(file => !File.Exists(Path.Combine(Repository.Root, file)) || !Akka().IsMatch(Repository.Code(file)))
                .Select(file => $"{file}: does not touch Akka any more; take it from the list"),
        ];
        Assert.True(found.Length == 0, string.Join('\n', found));
    }

    [Fact]
    public void Actors_reference_nothing_but_akka()
    {
        XDocument project = XDocument.Parse(Repository.Read("Actors/Actors.csproj"));
        var reference = Assert.Single(project.Descendants("ProjectReference"));
        Assert.Equal("Primitives/Primitives.csproj", reference.Attribute("Include")?.Value);
        Assert.Empty(project.Descendants("FrameworkReference"));
        Assert.All(
            project.Descendants("PackageReference").Where(static package => package.Attribute("PrivateAssets")?.Value != "all"),
            static package => Assert.StartsWith("Akka", package.Attribute("Include")?.Value, StringComparison.Ordinal));
        Assert.All(
            typeof(EtcdNode).Assembly.GetReferencedAssemblies(),
            // Akka's default serializer comes with Akka, and public values carry its attributes.
            referenced => Assert.Matches("^(System|Akka|Newtonsoft|ActorEtcd\\.Primitives)\\b", referenced.Name));
    }

    [Theory]
    [InlineData("ActorEtcd.Primitives")]
    [InlineData("ActorEtcd.Storage.Primitives")]
    [InlineData("ActorEtcd.Client")]
    [InlineData("ActorEtcd.Api")]
    [InlineData("ActorEtcd.DistributedLock")]
    [InlineData("ActorEtcd.ServiceDiscovery")]
    public void Client_library_needs_no_akka(string library) => Assert.All(
        Assembly.Load(library).GetReferencedAssemblies(),
        static used => Assert.DoesNotMatch(@"^(Akka|Hyperion|ActorEtcd\.(Core|Storage|Member)$)", used.Name));

    [Theory]
    [InlineData("ActorEtcd.Api")]
    [InlineData("ActorEtcd.Storage")]
    [InlineData("ActorEtcd.Member")]
    [InlineData("ActorEtcd.Client")]
    [InlineData("ActorEtcd.DistributedLock")]
    [InlineData("ActorEtcd.TestKit")]
    public void Library_needs_neither_the_server_nor_aspnet(string library) => Assert.DoesNotContain(
        Assembly.Load(library).GetReferencedAssemblies(),
        static referenced => referenced.Name is "ActorEtcd.Server" || referenced.Name!.StartsWith("Microsoft.AspNetCore", StringComparison.Ordinal));

    /// <summary>The trimmed application runs the same contract, but cannot reference the specs.</summary>
    [Fact]
    public void Projects_compile_only_their_own_folder() => Assert.DoesNotContain(
        Repository.Files(".", ".csproj").Where(static file => Path.GetFileName(file) != "Trimmed.csproj"),
        static file => XDocument.Parse(Repository.Read(file)).Descendants().Any(static item =>
            item.Name.LocalName is "Compile" or "Protobuf" && item.Attribute("Include")?.Value.Contains("..", StringComparison.Ordinal) == true));

    [Fact]
    public void Packages_have_their_version_in_one_place()
    {
        string[] found =
        [
            .. Repository.Files(".", ".csproj").Where(file => PinnedInProject().IsMatch(Repository.Read(file))),
        ];
        Assert.Empty(found);
    }

    [GeneratedRegex(@"Actor(\.\w+)?\.cs$")]
    private static partial Regex ActorFile();

    [GeneratedRegex(@"\bAkka\.|\bIActorRef\b|\bActorSystem\b")]
    private static partial Regex Akka();

    [GeneratedRegex("<PackageReference [^>]*Version=")]
    private static partial Regex PinnedInProject();
}
