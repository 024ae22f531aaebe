namespace ActorEtcd.Specs.Mutation;

/// <summary>One changed instruction. Its id lasts until its statement is edited or leaves its method.</summary>
internal sealed record Mutant(string Id, string Area, string File, int Line, string Method, string Change)
{
    public override string ToString() => $"{Id} {Area} {File}:{Line} {Method}: {Change}";
}
