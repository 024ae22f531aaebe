using ActorEtcd.Auth;

namespace ActorEtcd.Host.Server.Api.Auth;

/// <summary>
/// A file that does not set <c>prune</c> prunes, but did not before 0.9.0. An upgrade must neither revoke access nor
/// make a superseded file pass for a new one, so a file keeps its recorded meaning until it is edited.
/// </summary>
internal static class PruneDefault
{
    /// <returns>The file, or its <see cref="AuthFile.WithoutPrune"/>.</returns>
    public static AuthFile Resolve(AuthFile file, AuthState auth, MemberId self)
    {
        if (file.WithoutPrune is not { } former)
        {
            return file;
        }

        var record = DeclarationRecord.Decode(auth.Declarations.Memory);
        var history = record.File;
        if (history.Current == former.Digest)
        {
            return former;
        }

        // Members with the same file must agree, also if one of them got the edit before its upgrade.
        if (history.Current == file.Digest || history.Find(file.Digest) is { Members.IsEmpty: false })
        {
            return file;
        }

        // Going back to a former version is an edit too, but only a member with another one can go back.
        if (history.Find(former.Digest) is { } known)
        {
            return (history.HeldBy(self) ?? known) == known ? former : file;
        }

        if (!history.Current.IsEmpty)
        {
            return file;
        }

        // Before the record begins, a start cannot tell an upgrade from an edit.
        return ReferenceEquals(auth, DeclaredLimits.Impose(file, record, auth, deletesRoles: true)) ? file : former;
    }
}
