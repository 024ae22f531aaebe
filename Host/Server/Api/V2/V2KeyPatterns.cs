namespace ActorEtcd.Host.Server.Api.V2;

/// <summary>The readable and writable key patterns. A pattern is an exact key, or a prefix followed by <c>*</c>.</summary>
internal sealed record V2KeyPatterns(IReadOnlyList<string>? Read, IReadOnlyList<string>? Write);
