using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Unicode;
using ActorEtcd.Auth;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Config;
using ActorEtcd.Persistence;

namespace ActorEtcd.Host.Server.Api.Auth;

/// <summary>The users and roles that <c>--auth-file</c> declares, validated as a whole.</summary>
internal sealed class AuthFile
{
    private AuthFile(Document document, string directory)
    {
        Roles = [.. (document.Roles ?? []).Select(static role => RoleOf(role.Key, role.Value ?? []))];
        Users = [.. (document.Users ?? []).Select(user => UserOf(user.Key, user.Value ?? new(null, null), directory))];
        Require(Users.Any(static user => user.Name == AuthUser.Root), "auth needs the user root; add it to \"users\"");
    }

    public IReadOnlyList<AuthRole> Roles { get; }

    /// <summary>A user without a password logs in with a certificate.</summary>
    public IReadOnlyList<(string Name, string? Password, string[] Roles)> Users { get; }

    /// <summary>
    /// Whether this process has applied the file. A node that restarts within the process must not apply it again,
    /// because that would undo what other members have applied from newer files.
    /// </summary>
    public bool IsApplied { get; set; }

    /// <exception cref="ConfigException">The file, or a password file that it names, is missing or invalid.</exception>
    public static AuthFile Read(string path)
    {
        try
        {
            var document = JsonSerializer.Deserialize(File.ReadAllText(path), AuthFileJson.Default.Document);
            return new AuthFile(document ?? new(null, null), Path.GetDirectoryName(path) ?? "");
        }
        catch (Exception failure) when (failure is ConfigException or JsonException or ArgumentException
            or IOException or UnauthorizedAccessException)
        {
            var reason = failure is IOException ? FileFailure.Of(failure) : failure.Message;
            throw new ConfigException($"cannot use --auth-file {path}: {reason}");
        }
    }

    private static AuthRole RoleOf(string name, Grant?[] grants)
    {
        Require(name is not ("" or AuthUser.Root), $"a role cannot be named \"{name}\"");
        var role = new AuthRole(name, [.. grants.Select(grant => PermissionOf(name, grant ?? new(null, null, null)))]);
        var ranges = role.Permissions.DistinctBy(static permission => (permission.Key, permission.RangeEnd));
        Require(ranges.Count() == grants.Length, $"the role {name} names a key or prefix twice; keep one");
        return role;
    }

    private static Permission PermissionOf(string role, Grant grant)
    {
        var (key, end) = grant switch
        {
            { Key: null, Prefix: { } prefix } => KeyRange.Of(prefix, isPrefix: true, isFrom: false),
            { Key: { Length: > 0 } one, Prefix: null } => KeyRange.Of(one, isPrefix: false, isFrom: false),
            _ => throw new ConfigException($"each permission of the role {role} needs either \"key\" or \"prefix\""),
        };
        var type = grant.Access?.ToUpperInvariant() switch
        {
            "READ" => PermissionType.Read,
            "WRITE" => PermissionType.Write,
            "READWRITE" => PermissionType.ReadWrite,
            _ => throw new ConfigException($"invalid \"access\" in the role {role}: expected read, write or readwrite"),
        };
        return new Permission(type, key.Memory, end.Memory);
    }

    private static string ReadPassword(string path)
    {
        var password = File.ReadAllBytes(path);
        Require(Utf8.IsValid(password), $"the password in {path} must be UTF-8 text");
        var hasValidLength = password.Length is > 0 and <= Bcrypt.PasswordBytesMax;
        Require(hasValidLength, $"the password in {path} must have 1 to {Bcrypt.PasswordBytesMax} bytes");

        // A client that gets the same Secret as a variable would send the line break, and a person would not.
        Require(password[^1] != '\n', $"the password in {path} ends with a line break; remove that");
        return Encoding.UTF8.GetString(password);
    }

    private static void Require(bool holds, string refusal)
    {
        if (!holds)
        {
            throw new ConfigException(refusal);
        }
    }

    private (string, string?, string[]) UserOf(string name, User user, string directory)
    {
        Require(name.Length > 0, "a user needs a name");
        var roles = user.Roles ?? [];
        foreach (var role in roles)
        {
            var isKnown = role == AuthUser.Root || Roles.Any(declared => declared.Name == role);
            Require(isKnown, $"the user {name} has the role \"{role}\"; add that to \"roles\"");
        }

        var password = user.PasswordFile is { } file ? ReadPassword(Path.Combine(directory, file)) : null;
        return (name, password, name == AuthUser.Root ? [.. roles, AuthUser.Root] : roles);
    }

    internal sealed record Document(Dictionary<string, User?>? Users, Dictionary<string, Grant?[]?>? Roles);

    internal sealed record User(string? PasswordFile, string[]? Roles);

    internal sealed record Grant(string? Access, string? Key, string? Prefix);
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
    AllowDuplicateProperties = false)]
[JsonSerializable(typeof(AuthFile.Document))]
internal sealed partial class AuthFileJson : JsonSerializerContext;
