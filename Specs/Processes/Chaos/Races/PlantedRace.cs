using ActorEtcd.Specs.Support;
using Mono.Cecil;
using Mono.Cecil.Cil;

namespace ActorEtcd.Specs.Processes.Chaos.Races;

/// <summary>A mutant that moves one statement. It does harm only if another thread runs in between.</summary>
/// <param name="Moved">The beginning of the statement's first line. The statement must not branch.</param>
/// <param name="Before">That of the statement in front of which it is put.</param>
internal sealed record PlantedRace(string File, string Method, string Moved, string Before)
{
    public static IReadOnlyDictionary<string, PlantedRace> All { get; } = new Dictionary<string, PlantedRace>
    {
        // A buffer goes back to the pool before its frames are copied to the larger one.
        ["buffer"] = new("Host/Client/Http2/OutputBuffer.cs", "Append", "GiveBack();", "_bytes.AsSpan(0, Count)")
        {
            NeedsBursts = true,
        },

        // A sealed segment's pages are released before its file replaces them. 'mapped' is still 0 there.
        ["segment"] = new(
            "Persistence/Segments/MappedRegion.cs", "BecomeFile", "MemoryMap.ReleasePages", "MemoryMap.ReplaceByFile"),

        // A batch is announced to the waiting requests before readers can see it.
        ["view"] = new(
            "Actors/Apply/ApplyActor.cs", "Announce", "_views.Current =", "if (_applier.Store.IsCompacting"),
    };

    /// <summary>Only large responses reach it.</summary>
    public bool NeedsBursts { get; init; }

    /// <param name="methods">Their macros must be simplified.</param>
    public void Plant(IEnumerable<MethodDefinition> methods)
    {
        string[] lines = [.. Repository.Lines(File)];
        Instruction? Find(MethodDefinition method, string text) => method.Body.Instructions.FirstOrDefault(at =>
            method.DebugInformation.GetSequencePoint(at) is { IsHidden: false } point
            && point.Document.Url.EndsWith(File, StringComparison.Ordinal)
            && lines[point.StartLine - 1].TrimStart().StartsWith(text, StringComparison.Ordinal));

        foreach (MethodDefinition method in methods.Where(method => method.Name == Method))
        {
            if (Find(method, Moved) is { } first && Find(method, Before) is { } target)
            {
                Move(method, first, target);
                return;
            }
        }

        throw new InvalidOperationException($"{Method} in {File} has changed; correct {this}");
    }

    private static void Move(MethodDefinition method, Instruction first, Instruction target)
    {
        List<Instruction> statement = [first];
        while (statement[^1].Next is { OpCode.Code: not Code.Ret } next
            && method.DebugInformation.GetSequencePoint(next) is null)
        {
            statement.Add(next);
        }

        // Branches refer to the old instructions, so those stay in their places as nops.
        ILProcessor il = method.Body.GetILProcessor();
        Instruction last = target;
        foreach (Instruction old in statement.Append(target))
        {
            Instruction copy = il.Create(OpCodes.Nop);
            (copy.OpCode, copy.Operand, old.OpCode, old.Operand) = (old.OpCode, old.Operand, OpCodes.Nop, null);
            il.InsertAfter(last, copy);
            last = copy;
        }
    }
}
