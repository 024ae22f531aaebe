using System.ComponentModel;
using System.Reflection;
using Xunit;

namespace ActorEtcd.Specs.Host.Repo;

/// <summary>Released types stay public. Those that applications do not need are marked as never browsable.</summary>
public sealed class IntelliSenseSpec
{
    /// <summary>What applications need from outside the namespaces of the client and the test kit.</summary>
    private const string Needed = """
        Bytes EtcdError EtcdException LeaseId MemberId Revision
        EtcdServer ConfigException
        RaftCommand RequestOp OpResult PutRequest PutResult DeleteRangeRequest DeleteRangeResult
        RangeRequest RangeResult SortOrder SortTarget TxnRequest TxnResult Compare CompareResult CompareTarget
        CompactionRequest CompactionResult WatchEvent
        LeaseGrantRequest LeaseGrantResult LeaseRevokeRequest LeaseRevokeResult LeaseTtl
        AuthRequest AuthResult AuthInfo Credentials Permission PermissionType
        AlarmRequest AlarmResult AlarmAction AlarmMember AlarmType
        Member MemberTable MembersResult RaftRole RaftStatus StoreSize
        """;

    [Fact]
    public void Public_types_that_applications_do_not_need_are_hidden()
    {
        var shown = Product.Packaged.SelectMany(static assembly => assembly.GetExportedTypes())
            .Where(static type => type.Namespace is not ("ActorEtcd.Client" or "ActorEtcd.TestKit"))
            .Where(static type => !type.IsNested && !IsHidden(type));

        Assert.Equal(Needed.Split().Order(), shown.Select(static type => type.Name).Order());
    }

    private static bool IsHidden(Type type) =>
        type.GetCustomAttribute<EditorBrowsableAttribute>(inherit: false)?.State == EditorBrowsableState.Never;
}
