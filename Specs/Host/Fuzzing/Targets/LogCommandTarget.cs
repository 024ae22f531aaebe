using ActorEtcd.Apply;
using ActorEtcd.Log;
using ActorEtcd.Members;
using ActorEtcd.Messages;
using ActorEtcd.Specs.Actors.Apply;
using ActorEtcd.Specs.Persistence.Formats;
using ActorEtcd.Wire;
using Xunit;

namespace ActorEtcd.Specs.Host.Fuzzing.Targets;

/// <summary>Log commands, membership changes and the state in a checkpoint. What is accepted survives a round trip.</summary>
internal sealed class LogCommandTarget : FuzzTarget
{
    /// <summary>A store after entries of all kinds.</summary>
    public static AppliedStore RandomStore(Random random, int entries)
    {
        var store = new AppliedStore();
        var source = new RandomEntries(random);
        for (int index = 0; index < entries; index++)
        {
            // Random bytes could be a command of a later release, which stops the applier.
            LogEntry entry = source.Next(store);
            if (Try<object, MalformedMessageException>(() => CommandCodec.Decode(entry.Data)) is not null)
            {
                store.Apply(entry);
            }
        }

        return store;
    }

    public override IEnumerable<FuzzInput> Seeds(Random random)
    {
        var id = new MemberId(2);
        MemberChange[] changes =
            [new MemberChange.Add(new(id, "two", ["http://a:1"], []), 1), new MemberChange.Promote(id), new MemberChange.Remove(id), new MemberChange.Update(id, ["http://b:2"])];
        return
        [
            .. FormerMessagesSpec.Commands.Select(static command => new FuzzInput("command", CommandCodec.Encode(7, command, new("user", 3)))),
            .. changes.Select(static change => new FuzzInput("member", MemberChangeCodec.Encode(change))),
            .. changes.Select(static change => new FuzzInput("configuration", ConfigurationChangeCodec.Encode(change.ToConfigurationChange(7)))),
            .. Enumerable.Range(1, 10).Select(size => new FuzzInput("state", RandomStore(random, 10 * size).StateBytes)),
        ];
    }

    public override bool Check(string kind, byte[] bytes)
    {
        if (Try<byte[], MalformedMessageException>(() => Recode(kind, bytes)) is not { } canonical)
        {
            return false;
        }

        Assert.Equal(canonical, Recode(kind, canonical));
        return true;
    }

    private static byte[] Recode(string kind, byte[] bytes) => kind switch
    {
        "member" => MemberChangeCodec.Encode(MemberChangeCodec.Decode(bytes)),
        "configuration" => ConfigurationChangeCodec.Encode(ConfigurationChangeCodec.Decode(bytes)),
        "state" => ReplicatedStateCodec.Encode(ReplicatedStateCodec.Decode(bytes)),
        _ => RecodeCommand(bytes),
    };

    // A requester without a name is anonymous.
    private static byte[] RecodeCommand(byte[] bytes) => CommandCodec.Decode(bytes) is var decoded && HasEncoding(decoded.Command)
        ? CommandCodec.Encode(decoded.RequestId, decoded.Command, decoded.Requester is { User.Length: > 0 } ? decoded.Requester : null)
        : bytes;

    // Validation keeps an operation of unknown kind out of the log.
    private static bool HasEncoding(RaftCommand command) => command is TxnRequest txn ? txn.Success.Concat(txn.Failure).All(HasEncoding) : command is not EmptyOp;
}
