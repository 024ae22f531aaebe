using System.Collections.Immutable;
using System.ComponentModel;

namespace ActorEtcd.Auth;

/// <summary>A role (etcd: <c>authpb.Role</c>), with its permissions in the order of their keys.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record AuthRole(string Name, ImmutableArray<Permission> Permissions);
