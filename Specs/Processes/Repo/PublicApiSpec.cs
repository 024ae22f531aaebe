using System.Xml.Linq;
using ActorEtcd.Specs.Host.Repo;
using Xunit;

namespace ActorEtcd.Specs.Processes.Repo;

public sealed class PublicApiSpec
{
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
}
