using ActorEtcd.Host.Api;
using Akka.Actor;
using Akka.Util;

namespace ActorEtcd.Host.Member.Api;

/// <summary>A live handle that every serializer of Akka refuses, and that actors of one system may pass on.</summary>
internal interface IActorHandle : ILiveHandle, ISurrogated, INoSerializationVerificationNeeded
{
    ISurrogate ISurrogated.ToSurrogate(ActorSystem system) => throw Refusal(GetType());
}
