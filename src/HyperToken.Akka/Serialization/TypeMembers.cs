using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;

namespace HyperToken.Serialization;

/// <summary>Reflection that JSON and Hyperion share.</summary>
internal static class TypeMembers
{
    public const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    public static bool IsBuiltIn(Type type) => type.Namespace?.Split('.')[0] is "System" or "Microsoft";

    /// <summary>All instance fields, those of base classes first.</summary>
    public static IEnumerable<FieldInfo> FieldsOf(Type? type) =>
        type is null ? [] : FieldsOf(type.BaseType).Concat(type.GetFields(Declared));

    /// <summary>All instance properties, those of base classes first.</summary>
    public static IEnumerable<PropertyInfo> PropertiesOf(Type? type) =>
        type is null ? [] : PropertiesOf(type.BaseType).Concat(type.GetProperties(Declared));

    /// <summary>The types that a C# union may hold: each has a public constructor of the union. Other types have no cases.</summary>
    public static IEnumerable<Type> CasesOf(Type type) => !type.IsDefined(typeof(UnionAttribute)) ? []
        : type.GetConstructors().Select(constructor => constructor.GetParameters()).Where(parameters => parameters.Length == 1)
            .Select(parameters => Nullable.GetUnderlyingType(parameters[0].ParameterType) ?? parameters[0].ParameterType);

    /// <summary>Shortens the compiler's <c>&lt;Price&gt;k__BackingField</c> to <c>Price</c>.</summary>
    public static string NameOf(FieldInfo field) => field.Name is ['<', .. var rest] ? rest[..rest.LastIndexOf('>')] : field.Name;

    /// <summary>Whether a field is a member, or is named after it, as <c>_price</c> and <c>m_price</c> are after <c>Price</c>.</summary>
    public static bool BelongsTo(FieldInfo field, MemberInfo member) =>
        Array.Exists(["", "_", "m_"], prefix => NameOf(field).Equals(prefix + member.Name, StringComparison.OrdinalIgnoreCase));

    /// <summary>Whether System.Text.Json never writes a member.</summary>
    public static bool HasJsonIgnore(MemberInfo member) =>
        member.GetCustomAttribute<JsonIgnoreAttribute>() is { Condition: JsonIgnoreCondition.Always or JsonIgnoreCondition.WhenWriting };

    /// <summary>Returns the <c>T</c> of the <see cref="ICollection{T}"/> that a type is or implements, or null.</summary>
    public static Type? ItemTypeOf(Type type) => type.GetInterfaces().Append(type)
        .FirstOrDefault(each => each.IsGenericType && each.GetGenericTypeDefinition() == typeof(ICollection<>))?.GenericTypeArguments[0];

    /// <summary>Calls a static generic method with other type arguments than those of the delegate.</summary>
    public static T Call<T>(Delegate method, Type[] typeArguments, params object[] arguments) =>
        (T)method.Method.GetGenericMethodDefinition().MakeGenericMethod(typeArguments).Invoke(null, arguments)!;
}
