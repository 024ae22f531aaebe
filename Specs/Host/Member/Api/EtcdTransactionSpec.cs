using System.Diagnostics.Contracts;
using ActorEtcd.Client;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Api;

public sealed class EtcdTransactionSpec
{
    /// <summary>The SDK's rule CA1806 reports the unused result of a method with this attribute.</summary>
    [Fact]
    public void Method_that_returns_a_new_transaction_is_marked_as_pure() => Assert.All(
        typeof(EtcdTransaction).GetMethods().Where(static method => method.ReturnType == typeof(EtcdTransaction)),
        static method => Assert.True(method.IsDefined(typeof(PureAttribute), inherit: false)));

    [Fact]
    public void Request_prints_its_operations() => Assert.Matches(
        @"Compares = \[\], Success = \[PutRequest .*Key = a, Value = 1",
        new Messages.TxnRequest([], [new Messages.PutRequest("a", "1")], default).ToString());
}
