using System.Linq.Expressions;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace HyperToken.Serialization;

/// <summary>Adjusts the contract of an object, and makes it refuse its values if the type is unfit for System.Text.Json.</summary>
internal static class ObjectRules
{
    public static void Apply(JsonTypeInfo contract)
    {
        var type = contract.Type;
        foreach (var property in contract.Properties.Where(HasExcludedMember))
        {
            property.Get = null;
            property.Set = null;
            property.IsRequired = false;
        }

        // Akka.NET's idiom for a message without data has a private constructor, as Done has.
        if (contract is { CreateObject: null, ConstructorAttributeProvider: null, Type.IsAbstract: false }
            && type.GetConstructor(TypeMembers.Declared, []) is { } hidden)
            contract.CreateObject = () => hidden.Invoke(parameters: null);

        // A type that is merely declared, or is the base of others, does no harm. So only its values are refused.
        if ((FindHiddenState(type) ?? JsonNetAttributes.FindReliance(contract) ?? FindUnboundParameter(contract)) is { } reason)
            contract.OnSerializing = contract.OnDeserialized = _ => throw new NotSupportedException(reason);
        else
            PreferSetters(contract);
    }

    /// <summary>Whether a member has one of the two attributes with which other serializers of .NET leave it out.</summary>
    public static bool IsExcluded(MemberInfo member) =>
        member.IsDefined(typeof(IgnoreDataMemberAttribute)) || member.IsDefined(typeof(NonSerializedAttribute));

    /// <summary>
    /// A record is read a fifth faster through its setters. That gives the same object if they do what its constructor does.
    /// </summary>
    private static void PreferSetters(JsonTypeInfo contract)
    {
        if (contract is not { CreateObject: null, Type.IsClass: true, OriginatingResolver: DefaultJsonTypeInfoResolver }
            || contract.ConstructorAttributeProvider is not ConstructorInfo constructor
            || FieldAccess.CopiesOf(constructor) is not { } copies)
            return;

        var bound = contract.Properties.Where(each => each.AssociatedParameter is not null)
            .OrderBy(each => each.AssociatedParameter!.Position);
        var setFields = bound.Select(each =>
            each is { Set: not null, AttributeProvider: PropertyInfo { SetMethod: { } setter } } ? FieldAccess.FieldSetBy(setter) : null);
        if (!setFields.SequenceEqual(copies.OrderBy(copy => copy.Value).Select(copy => copy.Key)))
            return;

        var defaults = bound.Select(each => each.AssociatedParameter!.DefaultValue is { } value
            ? Expression.Convert(Expression.Constant(value), each.PropertyType)
            : (Expression)Expression.Default(each.PropertyType));
        contract.CreateObject = Expression.Lambda<Func<object>>(Expression.New(constructor, defaults)).Compile();
    }

    private static bool HasExcludedMember(JsonPropertyInfo property) => property.AttributeProvider is MemberInfo member
        && (IsExcluded(member) || (FieldAccess.FieldBehind(member) is { } field && IsExcluded(field)));

    /// <summary>Reflection shows only the first item of an inline array, so no comparison would miss the others.</summary>
    private static string? FindHiddenState(Type type) =>
        type.IsAssignableTo(typeof(Exception)) ? $"System.Text.Json cannot read a {type}. Send its message, or add a [JsonConverter]."
        : type.IsDefined(typeof(InlineArrayAttribute)) || type.IsDefined(typeof(UnsafeValueTypeAttribute))
            ? $"{type} would lose its items. Add a [JsonConverter]."
        : null;

    private static string? FindUnboundParameter(JsonTypeInfo contract)
    {
        if (contract is not { CreateObject: null, ConstructorAttributeProvider: ConstructorInfo constructor })
            return null;

        var bound = contract.Properties.Select(property => property.AssociatedParameter?.Position);
        if (constructor.GetParameters().ExceptBy(bound, parameter => parameter.Position).FirstOrDefault() is not { } unbound)
            return null;

        var hidden = TypeMembers.FieldsOf(contract.Type).Where(field => !field.IsPublic).Select(TypeMembers.NameOf)
            .Except(contract.Properties.Select(property => (property.AttributeProvider as MemberInfo)?.Name));
        return $"The parameter '{unbound.Name}' of {contract.Type} matches no member of the same name and type"
            + string.Concat(hidden.Take(3).Select(name => $", and '{name}' is not sent"))
            + ". Add a public property or [JsonInclude], or put [JsonConstructor] on another constructor.";
    }
}
