using System.Runtime.CompilerServices;
using ActorEtcd;
using ActorEtcd.Client;

// Serializers store assembly names, and the events of applications name this one for these types up to release 0.8.0.
// Those of 0.1.0 lead here through FormerAssemblyName.
#pragma warning disable RS0016, RS0041 // The API of these types is listed where they are now.
[assembly: TypeForwardedTo(typeof(Bytes))]
[assembly: TypeForwardedTo(typeof(EtcdEntry))]
[assembly: TypeForwardedTo(typeof(EtcdError))]
[assembly: TypeForwardedTo(typeof(EtcdEvent))]
[assembly: TypeForwardedTo(typeof(EtcdHealth))]
[assembly: TypeForwardedTo(typeof(EtcdRange))]
[assembly: TypeForwardedTo(typeof(EtcdTransactionResult))]
[assembly: TypeForwardedTo(typeof(EtcdUpdate))]
[assembly: TypeForwardedTo(typeof(EtcdWatchOptions))]
[assembly: TypeForwardedTo(typeof(LeaseId))]
[assembly: TypeForwardedTo(typeof(MemberId))]
