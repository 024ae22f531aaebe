using System.Text;
using ActorEtcd.Client;
using ActorEtcd.Host.Member.Runtime;
using Akka.Configuration.Hocon;

namespace ActorEtcd.Host.Member.AkkaPersistence;

/// <summary>What <see cref="EtcdJournalOptions"/> and <see cref="EtcdSnapshotOptions"/> share.</summary>
internal static class NamedPlugin
{
    public const string DefaultIdentifier = "etcd";

    /// <summary>The defaults of a section. Each name has its own prefix, so that equal persistence ids stay apart.</summary>
    public static Akka.Configuration.Config Defaults(string section, string identifier)
    {
        var defaults = EtcdPersistence.DefaultConfiguration().GetConfig(section);
        if (identifier != DefaultIdentifier)
        {
            defaults.GetValue("prefix").NewValue(new HoconLiteral { Value = $"{defaults.GetString("prefix")}{identifier}/" });
        }

        return defaults;
    }

    /// <summary>Akka's options write an unset serializer as null, which would replace the one of the HOCON or of an earlier call.</summary>
    public static StringBuilder WithoutUnsetSerializer(this StringBuilder hocon) => hocon.Replace($"serializer = null{Environment.NewLine}", string.Empty);

    public static StringBuilder WithPrefix(StringBuilder hocon, string? prefix) => prefix is null ? hocon : hocon.Append("prefix = ").AppendLine(MemberHocon.Quote(prefix));
}
