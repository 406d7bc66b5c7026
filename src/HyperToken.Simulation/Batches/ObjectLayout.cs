using System.Collections.Concurrent;
using System.Reflection;
using System.Reflection.Emit;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;

namespace HyperToken.Simulation.Batches;

/// <summary>Reads or changes the references in an object.</summary>
internal interface IReferenceVisitor
{
    void Visit(ref object? reference);
}

/// <summary>The metadata that <see cref="ObjectGraphCopier"/> needs about a type.</summary>
/// <param name="IsImmutable">Whether all copies can share instances of the type.</param>
/// <param name="VisitAll">
/// Calls a visitor for each reference in an object that may lead to mutable state. Null if the type has no such reference.
/// </param>
internal sealed record ObjectLayout(bool IsImmutable, Action<IReferenceVisitor, object>? VisitAll)
{
    private const BindingFlags OwnFields = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly Type[] Immutable = [typeof(string), typeof(Contact), typeof(NeighbourSnapshot)];
    private static readonly MethodInfo VisitMethod = typeof(IReferenceVisitor).GetMethod(nameof(IReferenceVisitor.Visit))!;
    private static readonly ConcurrentDictionary<Type, ObjectLayout> Known = new();

    public static ObjectLayout Of(Type type) => Known.GetOrAdd(type, Read);

    private static IEnumerable<FieldInfo> FieldsOf(Type? type) =>
        type is null ? [] : type.GetFields(OwnFields).Concat(FieldsOf(type.BaseType));

    /// <summary>Lists the references in a value, each as a path of fields. A value that is itself a reference has one empty path.</summary>
    private static IEnumerable<FieldInfo[]> ReferencesIn(Type type) =>
        Immutable.Contains(type) || type.IsPrimitive || type.IsPointer ? []
        : type.IsValueType ? ReferencesInFieldsOf(type)
        : [[]];

    private static IEnumerable<FieldInfo[]> ReferencesInFieldsOf(Type type) =>
        FieldsOf(type).SelectMany(field => ReferencesIn(field.FieldType), (field, rest) => (FieldInfo[])[field, .. rest]);

    private static ObjectLayout Read(Type type)
    {
        // Objects without fields are sentinels, which are compared by reference.
        if (Immutable.Contains(type) || (!type.IsArray && !FieldsOf(type).Any()))
            return new ObjectLayout(IsImmutable: true, VisitAll: null);
        if (IsHashedByAddress(type))
            throw new NotSupportedException($"{type} cannot be copied, because the copies of its keys would have other hash codes.");

        FieldInfo[][] references = [.. type.GetElementType() is { } element ? ReferencesIn(element) : ReferencesInFieldsOf(type)];
        return new ObjectLayout(IsImmutable: false, references.Length == 0 ? null : Compile(type, references));
    }

    private static bool IsHashedByAddress(Type type) =>
        type.IsGenericType
        && (type.GetGenericTypeDefinition() == typeof(Dictionary<,>) || type.GetGenericTypeDefinition() == typeof(HashSet<>))
        && type.GenericTypeArguments[0] is var key && !Immutable.Contains(key)
        && key.GetMethod(nameof(GetHashCode), [])?.DeclaringType == typeof(object);

    /// <summary>Makes a method that calls the visitor for each reference in an object, or in each element of an array.</summary>
    private static Action<IReferenceVisitor, object> Compile(Type type, FieldInfo[][] references)
    {
        var method = new DynamicMethod(
            type.Name, returnType: null, [typeof(IReferenceVisitor), typeof(object)], typeof(ObjectLayout), skipVisibility: true);
        var code = method.GetILGenerator();
        var index = code.DeclareLocal(typeof(int));
        var next = code.DefineLabel();
        code.MarkLabel(next);
        foreach (var path in references)
        {
            code.Emit(OpCodes.Ldarg_0);
            code.Emit(OpCodes.Ldarg_1);
            code.Emit(type.IsValueType ? OpCodes.Unbox : OpCodes.Castclass, type);
            if (type.IsArray)
            {
                code.Emit(OpCodes.Ldloc, index);
                code.Emit(OpCodes.Ldelema, type.GetElementType()!);
            }

            foreach (var field in path)
                code.Emit(OpCodes.Ldflda, field);

            code.Emit(OpCodes.Callvirt, VisitMethod);
        }

        if (type.IsArray)
        {
            // if (++index < array.Length) goto next. Empty arrays never get here.
            code.Emit(OpCodes.Ldloc, index);
            code.Emit(OpCodes.Ldc_I4_1);
            code.Emit(OpCodes.Add);
            code.Emit(OpCodes.Dup);
            code.Emit(OpCodes.Stloc, index);
            code.Emit(OpCodes.Ldarg_1);
            code.Emit(OpCodes.Castclass, type);
            code.Emit(OpCodes.Ldlen);
            code.Emit(OpCodes.Conv_I4);
            code.Emit(OpCodes.Blt, next);
        }

        code.Emit(OpCodes.Ret);
        return method.CreateDelegate<Action<IReferenceVisitor, object>>();
    }
}
