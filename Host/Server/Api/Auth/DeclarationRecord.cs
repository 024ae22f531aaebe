using System.Collections.Immutable;
using ActorEtcd.Auth;
using ActorEtcd.Wire;

namespace ActorEtcd.Host.Server.Api.Auth;

/// <summary>
/// What the members' auth files have declared: the content of <see cref="AuthState.Declarations"/>. Each password has
/// a history of its own, so that changing one does not bring back the member's stale copy of another.
/// Schema: <c>Specs/Schema/Protos/state.proto</c>.
/// </summary>
/// <param name="Users">The users that any file has declared, and which may therefore be pruned.</param>
/// <param name="Roles">Likewise, the roles.</param>
internal sealed record DeclarationRecord(
    DeclarationHistory File,
    ImmutableSortedDictionary<string, DeclarationHistory> Passwords,
    ImmutableSortedSet<string> Users,
    ImmutableSortedSet<string> Roles)
{
    /// <summary>Every edit that is saved on a host makes a version.</summary>
    public const int FilesKept = 100;

    /// <summary>Each of them costs a bcrypt comparison when a password changes.</summary>
    public const int PasswordsKept = 16;

    /// <summary>The passwords of dropped users stay, because such a user may be declared again.</summary>
    public const int DroppedUsersKept = 100;

    /// <exception cref="MalformedMessageException">The bytes are not a record.</exception>
    public static DeclarationRecord Decode(ProtoFields fields) => new(
        DecodeFile(fields),
        fields.Messages(2, ReadPassword).ToImmutableSortedDictionary(NameOrder.Instance),
        fields.Strings(3).ToImmutableSortedSet(NameOrder.Instance),
        fields.Strings(4).ToImmutableSortedSet(NameOrder.Instance));

    /// <summary>Decodes only <see cref="File"/>.</summary>
    public static DeclarationHistory DecodeFile(ProtoFields fields) => new(fields.Messages(1, ReadVersion));

    /// <inheritdoc cref="DeclarationHistory.Trimmed"/>
    public DeclarationRecord Trimmed(MemberId[] members) => this with
    {
        File = File.Trimmed(members, FilesKept),
        Passwords = Passwords.ToImmutableSortedDictionary(
            static password => password.Key,
            password => password.Value.Trimmed(members, PasswordsKept),
            NameOrder.Instance),
    };

    public byte[] Encode()
    {
        var writer = new ProtoBuffer();
        writer.Messages(1, File.Versions, Write);
        writer.Messages(2, Passwords, Write);
        writer.Strings(3, Users);
        writer.Strings(4, Roles);
        return writer.Take();
    }

    private static KeyValuePair<string, DeclarationHistory> ReadPassword(ProtoFields fields)
        => new(fields.String(1), new(fields.Messages(2, ReadVersion)));

    private static DeclaredVersion ReadVersion(ProtoFields fields)
        => new(fields.Bytes(1), [.. fields.Messages(2, static member => new MemberId(member.UInt64(1)))]);

    private static void Write(ProtoBuffer writer, KeyValuePair<string, DeclarationHistory> password)
    {
        writer.String(1, password.Key);
        writer.Messages(2, password.Value.Versions, Write);
    }

    private static void Write(ProtoBuffer writer, DeclaredVersion version)
    {
        writer.Bytes(1, version.Fingerprint.Span);
        writer.Messages(2, version.Members, static (nested, member) => nested.UInt64(1, member.Value));
    }
}
