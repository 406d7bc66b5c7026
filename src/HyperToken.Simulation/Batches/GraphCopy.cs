using System.Collections.Concurrent;
using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;

namespace HyperToken.Simulation.Batches;

/// <summary>
/// Copies an object with everything that it refers to. It goes by the fields, so the protocol's classes need no code for it, and new
/// state cannot be forgotten. Libraries for deep copies would copy the contacts and tables too, which never change and are most of the memory.
/// </summary>
internal sealed class GraphCopy
{
    private const BindingFlags OwnFields = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly Type[] Immutable = [typeof(string), typeof(Contact), typeof(NeighbourSnapshot)];
    private static readonly MethodInfo RedirectMethod = typeof(GraphCopy).GetMethod(nameof(Redirect), OwnFields)!;
    private static readonly ConcurrentDictionary<Type, Plan> Plans = new();

    private readonly Dictionary<object, object> _copies = new(ReferenceEqualityComparer.Instance);
    private readonly Stack<(object Copy, Action<GraphCopy, object> RedirectAll)> _open = new();

    /// <summary>Returns the copy. The original must rest meanwhile, but several threads may copy it at once.</summary>
    /// <param name="root">The original.</param>
    /// <param name="replacements">Objects that are not copied, each with the one that takes its place.</param>
    public static T Of<T>(T root, params ReadOnlySpan<(object Original, object Replacement)> replacements)
        where T : class
    {
        var graph = new GraphCopy();
        foreach (var (original, replacement) in replacements)
            graph._copies[original] = replacement;

        var result = graph.CopyOf(root);
        while (graph._open.TryPop(out var next))
            next.RedirectAll(graph, next.Copy);

        return (T)result;
    }

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "MemberwiseClone")]
    private static extern object ShallowCopyOf(object original);

    private static IEnumerable<FieldInfo> FieldsOf(Type? type) => type is null ? [] : type.GetFields(OwnFields).Concat(FieldsOf(type.BaseType));

    /// <summary>Lists the references in a value, each as the fields that lead to it.</summary>
    private static IEnumerable<FieldInfo[]> ReferencesIn(Type type) =>
        Immutable.Contains(type) || type.IsPrimitive || type.IsPointer ? []
        : type.IsValueType ? ReferencesInFieldsOf(type)
        : [[]];

    private static IEnumerable<FieldInfo[]> ReferencesInFieldsOf(Type type) =>
        FieldsOf(type).SelectMany(field => ReferencesIn(field.FieldType), (field, rest) => (FieldInfo[])[field, .. rest]);

    private static Plan PlanFor(Type type)
    {
        // Objects without fields are markers, which are compared by reference.
        if (Immutable.Contains(type) || (!type.IsArray && !FieldsOf(type).Any()))
            return new Plan(IsShared: true, RedirectAll: null);
        if (IsHashedByAddress(type))
            throw new NotSupportedException($"{type} cannot be copied, because the copies of its keys would have other hash codes.");

        FieldInfo[][] references = [.. type.GetElementType() is { } element ? ReferencesIn(element) : ReferencesInFieldsOf(type)];
        return new Plan(IsShared: false, references.Length == 0 ? null : Compile(type, references));
    }

    private static bool IsHashedByAddress(Type type) =>
        type.IsGenericType && (type.GetGenericTypeDefinition() == typeof(Dictionary<,>) || type.GetGenericTypeDefinition() == typeof(HashSet<>))
        && type.GenericTypeArguments[0] is var key && !Immutable.Contains(key) && key.GetMethod(nameof(GetHashCode), [])?.DeclaringType == typeof(object);

    /// <summary>Makes a method that calls <see cref="Redirect"/> for each reference in an object, or in each element of an array.</summary>
    private static Action<GraphCopy, object> Compile(Type type, FieldInfo[][] references)
    {
        var method = new DynamicMethod(type.Name, returnType: null, [typeof(GraphCopy), typeof(object)], typeof(GraphCopy), skipVisibility: true);
        var code = method.GetILGenerator();
        var (index, next) = (code.DeclareLocal(typeof(int)), code.DefineLabel());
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

            code.Emit(OpCodes.Call, RedirectMethod);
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
        return method.CreateDelegate<Action<GraphCopy, object>>();
    }

    /// <summary>Turns a reference to an original into one to its copy.</summary>
    private void Redirect(ref object? reference)
    {
        if (reference is not null)
            reference = CopyOf(reference);
    }

    private object CopyOf(object original)
    {
        if (original is Delegate call)
            return call.Target is { } target && CopyOf(target) is var moved && moved != target ? Delegate.CreateDelegate(call.GetType(), moved, call.Method) : call;

        var plan = Plans.GetOrAdd(original.GetType(), PlanFor);
        if (plan.IsShared || original is Array { Length: 0 })
            return original;

        ref var copy = ref CollectionsMarshal.GetValueRefOrAddDefault(_copies, original, out var isKnown);
        if (isKnown)
            return copy!;

        copy = ShallowCopyOf(original);
        if (plan.RedirectAll is not null)
            _open.Push((copy, plan.RedirectAll));

        return copy;
    }

    private sealed record Plan(bool IsShared, Action<GraphCopy, object>? RedirectAll);
}
