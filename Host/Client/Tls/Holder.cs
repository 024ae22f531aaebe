using System.Security.Cryptography.X509Certificates;

namespace ActorEtcd.Host.Client.Tls;

/// <summary>The client or member that <c>init</c> issued a certificate to, as its subject says.</summary>
internal sealed record Holder(string Name, bool IsMember)
{
    private const string CommonName = "2.5.4.3";
    private const string Organization = "2.5.4.10";
    private const string Unit = "2.5.4.11";

    public static Holder Root { get; } = new("root", IsMember: false);

    public static Holder Of(X500DistinguishedName subject)
    {
        var parts = subject.EnumerateRelativeDistinguishedNames()
            .Where(static part => !part.HasMultipleElements)
            .ToLookup(static part => part.GetSingleElementType().Value, static part => part.GetSingleElementValue());
        var name = parts[Unit].Concat(parts[CommonName]).FirstOrDefault();
        return new(name ?? "", IsMember: parts.Contains(Unit) && !parts.Contains(Organization));
    }

    /// <param name="user">The user that the certificate logs in. The JSON gateway and the proxies allow none.</param>
    public X500DistinguishedName Subject(string? user)
    {
        var subject = new X500DistinguishedNameBuilder();
        if (user is not null)
        {
            subject.AddCommonName(user);
        }
        else if (!IsMember)
        {
            subject.AddOrganizationName("clients");
        }

        if (IsMember || user is null)
        {
            subject.AddOrganizationalUnitName(Name);
        }

        return subject.Build();
    }

    public override string ToString() => $"{(IsMember ? "member" : "client")} {Name}";
}
