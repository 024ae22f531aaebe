namespace ActorEtcd.V2;

/// <summary>How many levels of a directory a response includes.</summary>
internal enum V2Depth
{
    Node,
    Children,
    All,
}
