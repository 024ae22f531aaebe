using System.Runtime.CompilerServices;
using ActorEtcd;
using ActorEtcd.Client;
using ActorEtcd.Members;
using ActorEtcd.Messages;
using ActorEtcd.Watch;

// Serializers store assembly names, and the events of applications name this one for these types up to release 0.8.0.
#pragma warning disable RS0016, RS0041 // The API of these types is listed where they are now.
[assembly: TypeForwardedTo(typeof(Bytes))]
[assembly: TypeForwardedTo(typeof(CompactionRequest))]
[assembly: TypeForwardedTo(typeof(CompactionResult))]
[assembly: TypeForwardedTo(typeof(Compare))]
[assembly: TypeForwardedTo(typeof(CompareResult))]
[assembly: TypeForwardedTo(typeof(CompareTarget))]
[assembly: TypeForwardedTo(typeof(DeleteRangeRequest))]
[assembly: TypeForwardedTo(typeof(DeleteRangeResult))]
[assembly: TypeForwardedTo(typeof(EtcdError))]
[assembly: TypeForwardedTo(typeof(EtcdException))]
[assembly: TypeForwardedTo(typeof(LeaseGrantResult))]
[assembly: TypeForwardedTo(typeof(LeaseId))]
[assembly: TypeForwardedTo(typeof(Member))]
[assembly: TypeForwardedTo(typeof(MemberId))]
[assembly: TypeForwardedTo(typeof(NodeFailedException))]
[assembly: TypeForwardedTo(typeof(OpResult))]
[assembly: TypeForwardedTo(typeof(PutRequest))]
[assembly: TypeForwardedTo(typeof(PutResult))]
[assembly: TypeForwardedTo(typeof(RaftCommand))]
[assembly: TypeForwardedTo(typeof(RangeRequest))]
[assembly: TypeForwardedTo(typeof(RangeResult))]
[assembly: TypeForwardedTo(typeof(RequestOp))]
[assembly: TypeForwardedTo(typeof(SortOrder))]
[assembly: TypeForwardedTo(typeof(SortTarget))]
[assembly: TypeForwardedTo(typeof(TxnRequest))]
[assembly: TypeForwardedTo(typeof(TxnResult))]
[assembly: TypeForwardedTo(typeof(WatchEvent))]
