namespace ActorEtcd.Specs.Host.Server.Api.Access;

/// <summary>A <see cref="GuardedMember"/> that issues JWTs.</summary>
public sealed class JwtMember : GuardedMember
{
    protected override string TokensOf(string directory)
    {
        var key = Path.Combine(directory, "jwt.key");
        File.WriteAllText(key, new string('k', 32));
        return $"jwt,priv-key={key},sign-method=HS256,ttl=2h";
    }
}
