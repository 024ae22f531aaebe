using Mono.Cecil;
using Mono.Cecil.Cil;
using static Mono.Cecil.Cil.Instruction;
using static Mono.Cecil.Cil.OpCodes;

namespace ActorEtcd.Specs.Mutation;

/// <summary>The mutation operators. A replacement leaves the stack as the original does.</summary>
internal static class Operators
{
    public const string NeverJumps = "never jumps";
    public const string AlwaysJumps = "always jumps";

    private static readonly Dictionary<OpCode, OpCode> Boundaries =
        BothWays((Blt, Ble), (Bgt, Bge), (Blt_Un, Ble_Un), (Bgt_Un, Bge_Un));

    private static readonly Dictionary<OpCode, OpCode> Opposites = BothWays((Add, Sub), (And, Or), (Clt, Cgt));

    public static IEnumerable<(string Name, Instruction[] Code)> For(Instruction at, MethodDefinition method)
    {
        OpCode op = at.OpCode;
        if (op.FlowControl == FlowControl.Cond_Branch && at.Operand is Instruction target)
        {
            // Forcing a loop's condition, or the null check of ?. and ??, would only add easy kills.
            if (target.Offset > at.Offset && at.Previous.OpCode != Dup && !ResumesAwait(at, method))
            {
                yield return ($"{op} {NeverJumps}", [Create(Br, at.Next)]);
                yield return ($"{op} {AlwaysJumps}", [Create(Br, target)]);
            }

            if (Boundaries.TryGetValue(op, out OpCode boundary) && !ResumesAwait(at, method))
            {
                yield return ($"{op} becomes {boundary}", [Create(boundary, target)]);
            }
        }
        else if (op == Clt || op == Cgt)
        {
            yield return ($"{op} includes equality", [Create(Opposites[op]), Create(Ldc_I4_0), Create(Ceq)]);
        }
        else if (Opposites.TryGetValue(op, out OpCode opposite))
        {
            yield return ($"{op} becomes {opposite}", [Create(opposite)]);
        }
        else if (op == Ret && method.ReturnType.MetadataType == MetadataType.Boolean)
        {
            foreach (int value in Enumerable.Range(0, 2).Where(value => !value.Equals(at.Previous.Operand)))
            {
                yield return ($"returns {value == 1}", [Create(Pop), Create(Ldc_I4, value), Create(Ret)]);
            }
        }
        else if (op == Stfld && !method.IsConstructor && at.Operand is FieldReference field && !IsGenerated(field))
        {
            yield return ($"{field.Name} is not assigned", Pops(2));
        }
        else if ((op == Call || op == Callvirt) && at.Operand is MethodReference callee && !IsGenerated(callee))
        {
            if (callee is { DeclaringType.Name: "Math", Name: "Min" or "Max" })
            {
                yield return ($"{callee.Name} returns its first argument", Pops(1));
            }
            else if (WithoutResult(at, callee.ReturnType) is { } rest)
            {
                int arguments = callee.Parameters.Count + (callee.HasThis ? 1 : 0);
                yield return ($"{callee.Name} is not called", [.. Pops(arguments), .. rest]);
            }
        }
    }

    /// <summary>How to go on without a call; null if its result is needed.</summary>
    private static Instruction[]? WithoutResult(Instruction call, TypeReference result) => result switch
    {
        { MetadataType: MetadataType.Void } => [],
        { Name: "Task" or "ValueTask" } => [Create(Call, new MethodReference("get_CompletedTask", result, result))],
        _ => call.Next.OpCode == Pop ? [Create(Br, call.Next.Next)] : null,
    };

    // The first local of a state machine is its state.
    private static bool ResumesAwait(Instruction branch, MethodDefinition method)
    {
        Instruction tested = branch.Previous;
        while (tested.OpCode == Ldc_I4 || tested.OpCode == Sub)
        {
            tested = tested.Previous;
        }

        return method.Name == "MoveNext"
            && tested.Operand is VariableDefinition { Index: 0 } or MethodReference { Name: "get_IsCompleted" };
    }

    private static bool IsGenerated(MemberReference member) => member.Name is ".ctor" or ['<', ..]
        || member.DeclaringType.Name is ['<', ..] or "Monitor"
        || member.DeclaringType.FullName.StartsWith("System.Runtime.CompilerServices", StringComparison.Ordinal);

    private static Instruction[] Pops(int count) => [.. Enumerable.Range(0, count).Select(_ => Create(Pop))];

    private static Dictionary<OpCode, OpCode> BothWays(params (OpCode, OpCode)[] pairs)
        => pairs.Concat(pairs.Select(pair => (pair.Item2, pair.Item1))).ToDictionary();
}
