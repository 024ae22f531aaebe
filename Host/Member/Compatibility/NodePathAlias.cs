using System.Reflection;
using ActorEtcd.Nodes;
using Akka.Actor;

namespace ActorEtcd.Host.Member.Compatibility;

/// <summary>
/// Lets actor selections of <c>/user/etcd</c> in the application's system reach the node, which lived there until release 0.2.0.
/// An actor would take the name from the application. Akka looks among a parent's function references only if no child has the name,
/// but offers no way to name one, hence the reflection. If a later Akka.NET differs, only the alias is missing.
/// </summary>
internal static class NodePathAlias
{
    public static void Add(ExtendedActorSystem application, ExtendedActorSystem node)
    {
        var table = typeof(ActorCell).GetField("_functionRefsDoNotCallMeDirectly", BindingFlags.Instance | BindingFlags.NonPublic);
        Action<IActorRef, object> tell = (sender, message) => Forward(node, message, sender);
        object[] arguments = [application.Guardian.Path / EtcdActor.Name, application.Provider, application.EventStream, tell];
        if (application.Guardian is LocalActorRef { Cell: var guardian }
            && table?.FieldType.GenericTypeArguments is [_, var reference]
            && reference.GetConstructor(Type.GetTypeArray(arguments)) is { } create
            && table.FieldType.GetMethod("SetItem", [typeof(string), reference]) is { } add
            && table.GetValue(guardian) is { } references)
        {
            table.SetValue(guardian, add.Invoke(references, [EtcdActor.Name, create.Invoke(arguments)]));
        }
    }

    private static void Forward(ExtendedActorSystem node, object message, IActorRef sender)
    {
        var selection = message as ActorSelectionMessage;
        SelectionPathElement[] path = [new SelectChildName(EtcdActor.Name), .. selection?.Elements ?? []];
        new ActorSelection(node.Guardian, path).Tell(selection?.Message ?? message, sender);
    }
}
