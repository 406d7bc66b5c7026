using System.Buffers.Binary;
using System.Reflection;
using System.Reflection.Emit;

namespace HyperToken.Serialization;

/// <summary>
/// Recognizes getters, setters and constructors that only copy values from and to fields, as those of records do. It reads their IL,
/// because nothing else tells such a constructor from one that trims or clamps an argument. In doubt, it recognizes nothing.
/// </summary>
internal static class FieldAccess
{
    private static readonly Dictionary<short, OpCode> Codes =
        typeof(OpCodes).GetFields().Select(field => (OpCode)field.GetValue(null)!).ToDictionary(code => code.Value);

    /// <summary>Returns the field itself, or the one that a property's getter returns, or null.</summary>
    public static FieldInfo? FieldBehind(MemberInfo member) => member switch
    {
        FieldInfo field => field,
        PropertyInfo { GetMethod: { } getter } when Decode(getter) is [{ Argument: 0 }, var load] && load.Code == OpCodes.Ldfld =>
            (FieldInfo)Resolve(getter, load),
        _ => null,
    };

    /// <summary>Returns the field that a setter assigns, or null if it does anything else.</summary>
    public static FieldInfo? FieldSetBy(MethodInfo setter) =>
        Decode(setter) is [{ Argument: 0 }, { Argument: 1 }, var store] && store.Code == OpCodes.Stfld
            ? (FieldInfo)Resolve(setter, store)
            : null;

    /// <summary>Maps fields to the positions of the parameters that they get. Returns null if it uses them otherwise.</summary>
    public static Dictionary<FieldInfo, int>? CopiesOf(ConstructorInfo constructor)
    {
        if (Decode(constructor) is not { } instructions)
            return null;

        Dictionary<FieldInfo, int> copies = [];
        List<Instruction> loads = [];
        foreach (var instruction in instructions)
        {
            var target = instruction.Code == OpCodes.Stfld || instruction.Code == OpCodes.Call ? Resolve(constructor, instruction) : null;
            if (target is not (FieldInfo or ConstructorInfo))
                loads.Add(instruction);
            else if (loads is [{ Argument: 0 }, .. var values] && TryAssign(target, values, copies))
                loads.Clear();
            else
                return null;
        }

        return loads is [] ? copies : null;
    }

    /// <summary>Applies one statement, which assigns a field or calls another constructor.</summary>
    private static bool TryAssign(MemberInfo target, List<Instruction> values, Dictionary<FieldInfo, int> copies)
    {
        switch (target)
        {
            case FieldInfo field when values is [{ Argument: > 0 and var argument }]:
                copies[field] = argument - 1;
                return true;

            case FieldInfo field when !values.Exists(value => value.UsesArgument):
                copies.Remove(field);
                return true;

            case ConstructorInfo other when values.TrueForAll(value => value.Argument > 0) && CopiesOf(other) is { } inner:
                foreach (var (field, position) in inner)
                    copies[field] = values[position].Argument - 1;

                return true;

            default:
                return false;
        }
    }

    /// <summary>Returns the instructions that do something, or null if the method has no IL or may branch.</summary>
    private static List<Instruction>? Decode(MethodBase method)
    {
        if (method.GetMethodBody()?.GetILAsByteArray() is not { } bytes)
            return null;

        List<Instruction> instructions = [];
        for (ReadOnlySpan<byte> rest = bytes; !rest.IsEmpty;)
        {
            var code = Codes[rest[0] == OpCodes.Prefix1.Value ? BinaryPrimitives.ReadInt16BigEndian(rest) : rest[0]];
            if (code.FlowControl is FlowControl.Branch or FlowControl.Cond_Branch or FlowControl.Throw)
                return null;

            var operand = rest.Slice(code.Size, SizeOf(code.OperandType));
            rest = rest[(code.Size + operand.Length)..];
            if (code != OpCodes.Nop && code != OpCodes.Ret)
                instructions.Add(new(code, operand.ToArray()));
        }

        return instructions;
    }

    private static int SizeOf(OperandType operand) => operand switch
    {
        OperandType.InlineNone => 0,
        OperandType.ShortInlineI or OperandType.ShortInlineVar => 1,
        OperandType.InlineVar => 2,
        OperandType.InlineI8 or OperandType.InlineR => 8,
        _ => 4,
    };

    private static MemberInfo Resolve(MethodBase method, Instruction instruction) => method.Module.ResolveMember(
        BinaryPrimitives.ReadInt32LittleEndian(instruction.Operand), method.DeclaringType!.GenericTypeArguments, null)!;

    private readonly record struct Instruction(OpCode Code, byte[] Operand)
    {
        /// <summary>The number of the argument that it loads, where 0 is <c>this</c>; otherwise -1.</summary>
        public int Argument => Code == OpCodes.Ldarg_S ? Operand[0]
            : Code.Value >= OpCodes.Ldarg_0.Value && Code.Value <= OpCodes.Ldarg_3.Value ? Code.Value - OpCodes.Ldarg_0.Value
            : -1;

        public bool UsesArgument => Code.Name!.StartsWith("ldarg", StringComparison.Ordinal)
            || Code.Name.StartsWith("starg", StringComparison.Ordinal);
    }
}
