namespace ActorEtcd.Store;

/// <summary>Visits keys in order.</summary>
internal interface IKeyVisitor
{
    /// <summary>If not, the key that it is given may be empty. Even the length of a key costs a cache miss.</summary>
    static virtual bool ReadsKeys => true;

    /// <summary>Returns false to stop.</summary>
    bool Visit(Bytes key, RevisionNode head);
}
