using System.Runtime.Serialization;
using System.Text.Json.Serialization;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Client;

/// <summary>One change of one key, delivered by a watch.</summary>
/// <param name="IsDelete">Whether the key was deleted; otherwise it was written.</param>
/// <param name="Entry">The entry after the change. For a deletion, only the key and the mod revision are set.</param>
/// <param name="Previous">The entry before the change; null if there was none or the watch did not request it.</param>
public sealed record EtcdEvent(bool IsDelete, EtcdEntry Entry, EtcdEntry? Previous = null)
{
    [IgnoreDataMember]
    [JsonIgnore]
    public Bytes Key => Entry.Key;

    [IgnoreDataMember]
    [JsonIgnore]
    public Bytes Value => Entry.Value;

    /// <summary>The revision of the change. Events arrive in revision order; those of one transaction share it.</summary>
    public long Revision => Entry.ModRevision;

    public override string ToString() => IsDelete ? $"{Key} deleted" : $"{Key} = {Value}";
}
