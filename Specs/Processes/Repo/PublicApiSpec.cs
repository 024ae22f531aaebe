using System.Xml.Linq;
using ActorEtcd.Host.Server.Config;
using ActorEtcd.Specs.Host.Repo;
using ActorEtcd.Specs.Host.Server;
using ActorEtcd.Specs.Processes.Host.Server;
using ActorEtcd.Specs.Support;
using KnownProgram;
using Xunit;

namespace ActorEtcd.Specs.Processes.Repo;

/// <summary>Checks the public API and a program that uses it.</summary>
public sealed class PublicApiSpec
{
    /// <summary>The list has every public type of 0.1.0 and every type named in its HOCON. Never remove a line.</summary>
    [Fact]
    public void Released_assembly_qualified_names_resolve()
    {
        string[] names = Repository.Lines("Specs/Processes/Repo/ReleasedTypeNames.txt");
        Assert.NotEmpty(names);
        Assert.All(names, static name => Assert.NotNull(Type.GetType(name)));
    }

    /// <summary>Checks IntelliSense documentation. Nested types are documented with their containing type.</summary>
    [Fact]
    public void Public_types_have_a_comment() => Assert.All(Product.Packaged, static assembly =>
    {
        string[] commented =
        [
            .. XDocument.Load(Path.ChangeExtension(assembly.Location, ".xml")).Descendants("member").Select(static member => member.Attribute("name")!.Value),
        ];
        Assert.Empty(assembly.GetExportedTypes().Where(static type => !type.IsNested).Select(static type => $"T:{type.FullName}").Except(commented));
    });

    [Fact]
    public async Task Program_with_a_node_of_its_own_works_as_it_was_written()
    {
        using var data = new TempDir();
        Assert.Equal("a=1 b=1 lease=True", await KnownNames.EmbedAsync($"{data.Path}/etcd").WaitAsync(TimeSpan.FromSeconds(90)));
    }

    [Fact]
    public async Task Program_with_a_server_in_its_process_works_as_it_was_written()
    {
        using var place = new Node();
        Assert.Null(await KnownNames.ServeAsync(place.Arguments(), () => place.PutAsync("k", "v")).WaitAsync(TimeSpan.FromSeconds(90)));
    }

    [Fact]
    public async Task Program_with_released_type_names_in_its_hocon_file_serves()
    {
        using var folder = new TempDir();
        string file = Path.Combine(folder.Path, "released.conf");
        await File.WriteAllTextAsync(file, """
            akka.remote.etcd.transport-class = "ActorEtcd.Persistence.Transport.PeerTransport, ActorEtcd.Persistence"
            akka.persistence.journal.etcd-wal.class = "ActorEtcd.Persistence.Journal.WalJournal,ActorEtcd.Persistence"
            akka.actor.serialization-bindings { "ActorEtcd.Log.LogEvent, ActorEtcd.Actors" = etcd-log }
            """);
        Assert.DoesNotMatch("(Actors|Persistence)\"", HoconFile.Read(file));

        using var node = new Node();
        await using var run = await ServerRun.ServingAsync([.. node.Arguments(), $"--hocon-file={file}"]);
        await node.PutAsync("a", "1");
        Assert.Equal(["a=1"], await node.ContentAsync());
    }
}
