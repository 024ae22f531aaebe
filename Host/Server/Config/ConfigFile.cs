using System.Globalization;
using ActorEtcd.Host.Config;

namespace ActorEtcd.Host.Server.Config;

/// <summary>
/// Reads etcd's configuration file: YAML, whose fields have the names of flags, or JSON, which is YAML too. Times are whole
/// numbers of nanoseconds, and TLS settings have their own sections. As in etcd, a field with an
/// unknown name is ignored, unless it is a protective setting in the wrong place.
/// </summary>
internal static class ConfigFile
{
    /// <summary>The fields of these sections and their equivalent flags.</summary>
    internal static readonly Dictionary<string, Dictionary<string, string>> Sections = new()
    {
        ["client-transport-security"] = new()
        {
            ["cert-file"] = "cert-file",
            ["key-file"] = "key-file",
            ["client-cert-file"] = "client-cert-file",
            ["client-key-file"] = "client-key-file",
            ["client-cert-auth"] = "client-cert-auth",
            ["trusted-ca-file"] = "trusted-ca-file",
            ["auto-tls"] = "auto-tls",
            ["allowed-cn"] = "client-cert-allowed-cn",
            ["allowed-hostname"] = "client-cert-allowed-hostname",
            ["crl-file"] = "client-crl-file",
        },
        ["peer-transport-security"] = new()
        {
            ["cert-file"] = "peer-cert-file",
            ["key-file"] = "peer-key-file",
            ["client-cert-file"] = "peer-client-cert-file",
            ["client-key-file"] = "peer-client-key-file",
            ["client-cert-auth"] = "peer-client-cert-auth",
            ["trusted-ca-file"] = "peer-trusted-ca-file",
            ["auto-tls"] = "peer-auto-tls",
            ["allowed-cn"] = "peer-cert-allowed-cn",
            ["allowed-hostname"] = "peer-cert-allowed-hostname",
            ["skip-client-san-verification"] = "peer-skip-client-san-verification",
            ["crl-file"] = "peer-crl-file",
        },
        ["socket-options"] = new()
        {
            ["reuse-port"] = "socket-reuse-port",
            ["reuse-address"] = "socket-reuse-address",
        },
        ["discovery-config"] = new()
        {
            ["token"] = "discovery-token",
            ["endpoints"] = "discovery-endpoints",
            ["dial-timeout"] = "discovery-dial-timeout",
            ["request-timeout"] = "discovery-request-timeout",
            ["keepalive-time"] = "discovery-keepalive-time",
            ["keepalive-timeout"] = "discovery-keepalive-timeout",
            ["cert"] = "discovery-cert",
            ["key"] = "discovery-key",
            ["cacert"] = "discovery-cacert",
            ["insecure-transport"] = "discovery-insecure-transport",
            ["insecure-skip-tls-verify"] = "discovery-insecure-skip-tls-verify",
            ["username"] = "discovery-user",
            ["password"] = "discovery-password",
        },
    };

    // Headings inside a section whose fields count as the section's own.
    private static readonly string[] InnerHeadings = ["client", "secure", "auth"];

    // etcd writes this as one text, although it holds several.
    private static readonly string[] TextLists = ["host-whitelist"];

    private static readonly Dictionary<string, string> OtherNames = new()
    {
        ["experimental-snapshot-catch-up-entries"] = "experimental-snapshot-catchup-entries",
    };

    private static readonly HashSet<string> OnlyInSections =
        [.. Sections.Values.SelectMany(static section => section.Values), "config-file", "help", "h", "version"];

    /// <returns>The file's settings as flag values.</returns>
    /// <exception cref="ConfigException">The file cannot be read, is not valid YAML, or a field has the wrong type.</exception>
    public static Dictionary<string, string> Read(
        string path,
        IReadOnlyDictionary<string, FlagDefinition> flags,
        Dictionary<string, string> misspelled,
        Action<string> warn)
    {
        var given = new Dictionary<string, string>();
        var root = YamlFile.Read(path);
        foreach (var (key, field) in FieldsOf(root))
        {
            if (Sections.TryGetValue(key, out var section))
            {
                ReadSection(path, key, field, section, flags, given, warn);
                continue;
            }

            var name = OtherNames.GetValueOrDefault(key, key);

            // The flags of etcd 0.4 and 2.x, which have no variables, have no fields either.
            if (!OnlyInSections.Contains(name) && flags.TryGetValue(name, out var flag) && flag.IsInEnvironment)
            {
                Put(path, key, field, flag, given);
            }
            else
            {
                RefuseProtection(path, field, flags);
                if (field.Value is YamlScalar { IsNothing: false } scalar
                    && flags.Keys.FirstOrDefault(one => AreAlike(key, one)) is { } meant)
                {
                    misspelled[meant] = scalar.Text;
                }

                warn($"{path}: line {field.Line}: the field {key} is unknown and ignored");
            }
        }

        RefuseUnreadSections(path, root, flags);
        return given;
    }

    // A field is not read below a heading that is misspelled, indented or repeated. An anchor may be read elsewhere.
    private static void RefuseUnreadSections(
        string path, YamlFields root, IReadOnlyDictionary<string, FlagDefinition> flags)
    {
        static IEnumerable<YamlField> Within(YamlField heading) => ((heading.Value as YamlFields)?.Fields ?? [])
            .SelectMany(static field => InnerHeadings.Contains(field.Name.ToLowerInvariant())
                ? Within(field)
                : [field]);

        var read = FieldsOf(root).Where(static one => Sections.ContainsKey(one.Name))
            .SelectMany(static one => Within(one.Field)).Concat(root.Fields)
            .ToHashSet<object>(ReferenceEqualityComparer.Instance);
        var seen = new HashSet<object>(ReferenceEqualityComparer.Instance);
        Search(root);

        void Search(YamlValue value)
        {
            foreach (var field in value is YamlFields mapping && seen.Add(value) ? mapping.Fields : [])
            {
                if (!read.Contains(field))
                {
                    RefuseProtection(path, field, flags);
                }

                Search(field.Value);
            }

            foreach (var item in value is YamlList list && seen.Add(value) ? list.Items : [])
            {
                Search(item);
            }
        }
    }

    // Whatever the case and the separators, as in client_cert_auth or clientCertAuth.
    private static bool AreAlike(string one, string other)
        => one.ToLowerInvariant().Where(char.IsLetterOrDigit).SequenceEqual(other.Where(char.IsLetterOrDigit));

    /// <param name="field">A field that is not read.</param>
    private static void RefuseProtection(
        string path, YamlField field, IReadOnlyDictionary<string, FlagDefinition> flags)
    {
        var key = field.Name.ToLowerInvariant();
        var value = field.Value switch
        {
            YamlScalar { Switch: { } isOn } => isOn ? "true" : "false",
            YamlScalar { IsNothing: false } scalar => scalar.Text,
            YamlList list => string.Join(',', list.Items.OfType<YamlScalar>().Select(static item => item.Text)),
            _ => string.Empty,
        };
        var places = (
            from section in Sections
            from one in section.Value
            where AreAlike(key, one.Key) || AreAlike(key, one.Value)
            select (Flag: one.Value, Text: $"as {one.Key}, indented below the only {section.Key}")).ToArray();
        var name = places is [var first, ..] ? first.Flag : flags.Keys.FirstOrDefault(one => AreAlike(key, one)) ?? key;
        if (flags.TryGetValue(name, out var flag) && flag.IsProtectedBy(value))
        {
            var advice = places.Length > 0 ? $"write it {string.Join(", or ", places.Select(static one => one.Text))}"
                : flag.IsInEnvironment ? $"write it as {name}, without indentation"
                : "use trusted-ca-file and client-cert-auth in a section";
            throw new ConfigException(
                $"{path}: line {field.Line}: the field {key} would not be enforced here: {advice}");
        }
    }

    /// <summary>
    /// The fields in etcd's order of precedence: names are case-insensitive, the last duplicate wins, and lower case wins over upper
    /// case.
    /// </summary>
    private static IEnumerable<(string Name, YamlField Field)> FieldsOf(YamlFields mapping) => mapping.Fields
        .GroupBy(static field => field.Name, StringComparer.Ordinal)
        .OrderBy(static twins => twins.Key, StringComparer.Ordinal)
        .Select(static twins => (twins.Key.ToLowerInvariant(), twins.Last()));

    private static void ReadSection(
        string path,
        string heading,
        YamlField field,
        Dictionary<string, string> section,
        IReadOnlyDictionary<string, FlagDefinition> flags,
        Dictionary<string, string> given,
        Action<string> warn)
    {
        if (field.Value is YamlScalar { IsNothing: true })
        {
            return;
        }

        if (field.Value is not YamlFields mapping)
        {
            throw new ConfigException($"{path}: line {field.Line}: invalid {heading}: expected a mapping");
        }

        foreach (var (key, inner) in FieldsOf(mapping))
        {
            if (InnerHeadings.Contains(key) && inner.Value is YamlFields)
            {
                ReadSection(path, heading, inner, section, flags, given, warn);
            }
            else if (section.TryGetValue(key, out var name))
            {
                Put(path, $"{heading}.{key}", inner, flags[name], given);
            }
            else
            {
                RefuseProtection(path, inner, flags);
                warn($"{path}: line {inner.Line}: the field {heading}.{key} is unknown and ignored");
            }
        }
    }

    private static void Put(string path, string name, YamlField field, FlagDefinition flag, Dictionary<string, string> given)
    {
        if (field.Value is YamlScalar { IsNothing: true })
        {
            return;
        }

        var text = TextOf(path, name, field, flag);

        // As in etcd, an empty text leaves the default.
        if (text.Length == 0)
        {
            return;
        }

        if (FlagSyntax.FaultOf(flag, text) is { } fault)
        {
            throw new ConfigException(flag.Kind is FlagKind.Urls or FlagKind.UrlsOrNone
                ? $"{path}: line {field.Line}: unexpected error setting up {name}: {fault}"
                : $"{path}: line {field.Line}: invalid value \"{text}\" for the field {name}: {fault}");
        }

        given[flag.Name] = text;
    }

    private static string TextOf(string path, string name, YamlField field, FlagDefinition flag)
    {
        var isList = flag.Kind == FlagKind.List && !TextLists.Contains(flag.Name);
        return (field.Value, flag.Kind) switch
        {
            (YamlList list, _) when isList => string.Join(',', list.Items.Select(item => TextOfScalar(path, name, field, item))),
            _ when isList => throw WrongKind(path, name, field, "a list"),
            (YamlScalar text, FlagKind.Duration) => text.Number is { } nanoseconds ? $"{nanoseconds}ns" : throw WrongKind(path, name, field, "a whole number of nanoseconds"),
            (YamlScalar text, FlagKind.Number or FlagKind.Signed) => text.Number?.ToString(CultureInfo.InvariantCulture) ?? throw WrongKind(path, name, field, "a whole number"),
            (YamlScalar text, FlagKind.Switch) => text.Switch is { } isOn ? isOn ? "true" : "false" : throw WrongKind(path, name, field, "true or false"),
            _ => TextOfScalar(path, name, field, field.Value),
        };
    }

    private static string TextOfScalar(string path, string name, YamlField field, YamlValue value)
        => value is YamlScalar { Text: var text } ? text : throw WrongKind(path, name, field, "a single value");

    private static ConfigException WrongKind(string path, string name, YamlField field, string expected)
        => new($"{path}: line {field.Line}: the field {name} must be {expected}{(field.Value is YamlScalar { Text: var text } ? $", not \"{text}\"" : string.Empty)}");
}
