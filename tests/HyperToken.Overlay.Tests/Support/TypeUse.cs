using System.Reflection;
using System.Reflection.Emit;

namespace HyperToken.Overlay.Tests.Support;

/// <summary>A type and another one that its signatures or its code name. Nested types count as their outermost one.</summary>
public sealed record TypeUse(Type User, Type Used)
{
    private const BindingFlags Declared =
        BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance | BindingFlags.Static | BindingFlags.DeclaredOnly;

    private static readonly Dictionary<short, OpCode> Instructions =
        typeof(OpCodes).GetFields().Select(field => (OpCode)field.GetValue(null)!).ToDictionary(instruction => instruction.Value);

    /// <summary>Returns every use within an assembly once.</summary>
    public static IEnumerable<TypeUse> In(Assembly assembly) => Between(assembly, assembly);

    /// <summary>Returns every use of the types of one assembly in another. Helpers of the compiler have no namespace.</summary>
    public static IEnumerable<TypeUse> Between(Assembly users, Assembly assembly) => users.GetTypes()
        .SelectMany(user => NamedBy(user).SelectMany(Parts).Select(used => new TypeUse(Outermost(user), Outermost(used))))
        .Where(use => use.User != use.Used && use.Used.Assembly == assembly)
        .Where(use => use.User.Namespace is not null && use.Used.Namespace is not null)
        .Distinct();

    private static IEnumerable<Type?> NamedBy(Type type) =>
    [
        type.BaseType,
        .. type.GetInterfaces(),
        .. type.GetFields(Declared).Select(field => field.FieldType),
        .. type.GetMethods(Declared).Select(method => method.ReturnType),
        .. MethodsOf(type).SelectMany(method => method.GetParameters()).Select(parameter => parameter.ParameterType),
        .. MethodsOf(type).SelectMany(NamedInCode),
    ];

    private static IEnumerable<MethodBase> MethodsOf(Type type) => [.. type.GetMethods(Declared), .. type.GetConstructors(Declared)];

    private static IEnumerable<Type?> NamedInCode(MethodBase method)
    {
        if (method.GetMethodBody() is not { } body)
            yield break;

        foreach (var local in body.LocalVariables)
            yield return local.LocalType;

        var code = body.GetILAsByteArray()!;
        for (var at = 0; at < code.Length;)
        {
            // Instructions of two bytes begin with FE.
            var instruction = Instructions[code[at] == 0xFE ? (short)(0xFE00 | code[at + 1]) : code[at]];
            at += instruction.Size;
            if (instruction.OperandType is OperandType.InlineField or OperandType.InlineMethod or OperandType.InlineTok
                or OperandType.InlineType)
            {
                var member = Resolve(method, BitConverter.ToInt32(code, at));
                yield return member as Type ?? member.DeclaringType;
                foreach (var argument in member is MethodInfo { IsGenericMethod: true } generic ? generic.GetGenericArguments() : [])
                    yield return argument;

                // The values of an enum compile to plain numbers, so only the method that gets them still names their type.
                foreach (var parameter in (member as MethodBase)?.GetParameters().Where(parameter => parameter.ParameterType.IsEnum) ?? [])
                    yield return parameter.ParameterType;
            }

            at += instruction.OperandType switch
            {
                OperandType.InlineNone => 0,
                OperandType.ShortInlineBrTarget or OperandType.ShortInlineI or OperandType.ShortInlineVar => 1,
                OperandType.InlineVar => 2,
                OperandType.InlineI8 or OperandType.InlineR => 8,
                OperandType.InlineSwitch => 4 + (4 * BitConverter.ToInt32(code, at)),
                _ => 4,
            };
        }
    }

    private static MemberInfo Resolve(MethodBase method, int token) => method.Module.ResolveMember(
        token, method.DeclaringType!.GetGenericArguments(), method.IsGenericMethod ? method.GetGenericArguments() : null)!;

    /// <summary>Splits arrays, references and generic types into the types that they consist of.</summary>
    private static IEnumerable<Type> Parts(Type? type) =>
        type is null ? [] : type.HasElementType ? Parts(type.GetElementType()) : [type, .. type.GetGenericArguments().SelectMany(Parts)];

    private static Type Outermost(Type type) => type.DeclaringType is { } outer ? Outermost(outer) : type;
}
