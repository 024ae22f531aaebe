using System.Reflection;
using System.Text.RegularExpressions;
using ActorEtcd.Client;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Host.Repo;

public sealed class ApiPageSpec
{
    [Fact]
    public void Every_public_method_of_the_client_is_on_the_page()
    {
        const BindingFlags Own
            = BindingFlags.Public | BindingFlags.Instance | BindingFlags.Static | BindingFlags.DeclaredOnly;
        var page = Repository.Read("docs/embedding/api.md");
        Type[] types =
        [
            typeof(Etcd), typeof(IEtcd), typeof(EtcdExtensions), typeof(EtcdTransaction), typeof(EtcdCache<>),
            typeof(IEtcdHeldKey), typeof(IEtcdKeptLease), typeof(EtcdActorExtensions),
        ];

        string[] missing =
        [
            .. types.SelectMany(static type => type.GetMethods(Own))
                .Where(static method => !method.IsSpecialName && method.Name != nameof(IAsyncDisposable.DisposeAsync))
                .Select(static method => method.Name.Replace("get_", "", StringComparison.Ordinal))
                .Where(name => !Regex.IsMatch(page, $@"[`.]{name}\b")),
        ];

        Assert.Empty(missing);
    }
}
