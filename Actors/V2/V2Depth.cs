using System.ComponentModel;

namespace ActorEtcd.V2;

/// <summary>How many levels of a directory a response includes.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum V2Depth
{
    Node,
    Children,
    All,
}
