using Mono.Cecil;
using Mono.Cecil.Cil;
using static Mono.Cecil.Cil.Instruction;
using static Mono.Cecil.Cil.OpCodes;

namespace ActorEtcd.Specs.Mutation;

/// <summary>The mutation operators. Each replacement has the same effect on the stack as the original.</summary>
internal static class Operators
{
    private static readonly Dictionary<OpCode, OpCode> Boundaries =
        BothWays((Blt, Ble), (Bgt, Bge), (Blt_Un, Ble_Un), (Bgt_Un, Bge_Un));

    private static readonly Dictionary<OpCode, OpCode> Opposites = BothWays((Add, Sub), (And, Or), (Clt, Cgt));

    public static IEnumerable<(string Name, Instruction[] Code)> For(Instruction at, MethodDefinition method)
    {
        OpCode op = at.OpCode;
        if (op.FlowControl == FlowControl.Cond_Branch && at.Operand is Instruction target)
        {
            // Forcing a loop's condition, or the null check of ?. and ??, would only add easy kills.
            if (target.Offset > at.Offset && at.Previous.OpCode != Dup)
            {
                int operands = op == Brtrue || op == Brfalse ? 1 : 2;
                yield return ($"{op} never jumps", Pops(operands));
                yield return ($"{op} always jumps", [.. Pops(operands), Create(Br, target)]);
            }

            if (Boundaries.TryGetValue(op, out OpCode boundary))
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
            else if (callee.ReturnType.MetadataType == MetadataType.Void)
            {
                yield return ($"{callee.Name} is not called", Pops(callee.Parameters.Count + (callee.HasThis ? 1 : 0)));
            }
        }
    }

    private static bool IsGenerated(MemberReference member) => member.Name is ".ctor" or ['<', ..]
        || member.DeclaringType is { Name: ['<', ..] or "Monitor" } or { Namespace: "System.Runtime.CompilerServices" };

    private static Instruction[] Pops(int count) => [.. Enumerable.Range(0, count).Select(_ => Create(Pop))];

    private static Dictionary<OpCode, OpCode> BothWays(params (OpCode, OpCode)[] pairs)
        => pairs.Concat(pairs.Select(pair => (pair.Item2, pair.Item1))).ToDictionary();
}
