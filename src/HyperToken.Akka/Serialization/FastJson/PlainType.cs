using System.ComponentModel.DataAnnotations;
using System.Reflection;
using System.Runtime.CompilerServices;
using Akka.Util;
using Newtonsoft.Json.Serialization;

namespace HyperToken.Serialization;

/// <summary>
/// A class or struct whose state is all in public fields and auto-properties, and about which nothing tells a serializer anything special.
/// </summary>
/// <param name="Constructor">The constructor that <see cref="ObjectShape"/> would choose too, or null for a struct.</param>
/// <param name="Members">The members, in Json.NET's order.</param>
internal sealed record PlainType(ConstructorInfo? Constructor, PlainMember[] Members)
{
    /// <summary>Each member has one bit in a mask.</summary>
    private const int MaxMembers = 64;

    private static readonly DefaultContractResolver Contracts = new();

    /// <summary>Returns null in case of doubt.</summary>
    public static PlainType? Of(Type type)
    {
        if (type.IsAbstract || type.IsByRefLike || type.IsAssignableTo(typeof(ISurrogated)) || type.IsAssignableTo(typeof(ISurrogate))
            || !IsUnannotated(type) || Contracts.ResolveContract(type) is not JsonObjectContract { InternalConverter: null } contract
            || contract.Properties.Any(each => each is not { Readable: true, ShouldSerialize: null, GetIsSpecified: null })
            || WebCallbacks.AreImplementedBy(type) || !TryChooseConstructor(type, out var constructor))
            return null;

        var fields = TypeMembers.FieldsOf(type).ToList();
        var parameters = constructor?.GetParameters() ?? [];
        var declared = fields.Concat<MemberInfo>(TypeMembers.PropertiesOf(type))
            .ToLookup(member => member.Name, StringComparer.OrdinalIgnoreCase);
        List<PlainMember> members = [];
        foreach (var property in contract.Properties)
        {
            if (declared[property.UnderlyingName!].ToList() is not [var info])
                return null;

            var argument = Array.FindIndex(parameters, each =>
                info.Name.Equals(each.Name, StringComparison.OrdinalIgnoreCase) && each.ParameterType == property.PropertyType);
            var isStored = fields.RemoveAll(field => field == info || IsBackingField(field, info)) == 1;
            var isCarried = isStored
                ? argument >= 0 || property.Writable || (type.IsClass && info is PropertyInfo { CanWrite: true })
                : argument < 0 && info is PropertyInfo { CanWrite: false } && JsonValues.IsSimple(property.PropertyType!);
            if (!isCarried)
                return null;

            members.Add(new(info, property.PropertyType!, argument, IsComputed: !isStored));
        }

        return fields is [] && members.Count <= MaxMembers && members.Count(member => member.Argument >= 0) == parameters.Length
            ? new(constructor, [.. members])
            : null;
    }

    public static bool HasOnlyNeutralAttributes(Type type) =>
        type.GetMembers(TypeMembers.Declared | BindingFlags.Static).Where(member => member is not Type).Append(type)
            .SelectMany(member => member.CustomAttributes)
            .Concat(type.GetConstructors().SelectMany(each => each.GetParameters()).SelectMany(each => each.CustomAttributes))
            .All(attribute => IsNeutral(attribute.AttributeType));

    /// <summary>Json.NET also obeys the attributes of base classes and interfaces.</summary>
    private static bool IsUnannotated(Type type) =>
        !TypeMembers.IsBuiltIn(type) && HasOnlyNeutralAttributes(type)
        && type.GetInterfaces().All(each => TypeMembers.IsBuiltIn(each) || HasOnlyNeutralAttributes(each))
        && type.BaseType is { } parent && (parent == typeof(object) || parent == typeof(ValueType) || IsUnannotated(parent));

    private static bool IsNeutral(Type attribute) =>
        (attribute.Namespace is "System.Runtime.CompilerServices" or "System.Diagnostics" or "System.Diagnostics.CodeAnalysis"
            && attribute != typeof(InlineArrayAttribute))
        || attribute.FullName is "System.FlagsAttribute" or "System.SerializableAttribute" or "System.ObsoleteAttribute"
            or "System.ParamArrayAttribute" or "System.Runtime.InteropServices.OptionalAttribute"
            or $"HyperToken.{StableNames.AttributeName}"
        || attribute.IsAssignableTo(typeof(ValidationAttribute));

    private static bool IsBackingField(FieldInfo field, MemberInfo member) =>
        member is PropertyInfo property && field.Name == $"<{property.Name}>k__BackingField"
        && Array.TrueForAll(property.GetAccessors(nonPublic: true), accessor => accessor.IsDefined(typeof(CompilerGeneratedAttribute)));

    private static bool TryChooseConstructor(Type type, out ConstructorInfo? chosen)
    {
        chosen = type.GetConstructor(TypeMembers.Declared, []);
        if (type.IsValueType)
            return chosen is null && !type.IsExplicitLayout;

        chosen ??= type.GetConstructors() is [var only] ? only : null;
        return chosen is { IsPublic: true };
    }
}

/// <param name="Info">The field or property.</param>
/// <param name="Type">Its declared type.</param>
/// <param name="Argument">The position of the constructor's parameter that takes it, or -1.</param>
/// <param name="IsComputed">Whether it has no state. It is still sent, because the receiver's class may have a setter.</param>
internal sealed record PlainMember(MemberInfo Info, Type Type, int Argument, bool IsComputed);
