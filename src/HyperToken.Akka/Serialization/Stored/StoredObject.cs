using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;
using Newtonsoft.Json;
using Newtonsoft.Json.Serialization;
using WebConstructorAttribute = System.Text.Json.Serialization.JsonConstructorAttribute;

namespace HyperToken.Serialization;

/// <summary>Tells a contract which constructor creates its objects, and which members are assigned afterwards.</summary>
internal sealed class StoredObject
{
    private readonly IList<JsonProperty> _parameters;

    /// <summary>The member that supplies each parameter.</summary>
    private readonly StoredMember?[] _arguments;

    public StoredObject(JsonObjectContract contract, Type type, Func<ConstructorInfo, IList<JsonProperty>> parametersOf)
    {
        Contract = contract;
        Type = type;
        Members = [.. contract.Properties.Select(property => (StoredMember)property.ValueProvider!)];
        var choosesConstructor = !TypeMembers.IsBuiltIn(type) && !type.IsAbstract && !type.IsAssignableTo(typeof(Exception))
            && contract.MemberSerialization != MemberSerialization.Fields
            && !type.GetConstructors(TypeMembers.Declared).Any(each => each.IsDefined(typeof(JsonConstructorAttribute)));
        var constructor = choosesConstructor ? ChooseConstructor() : null;
        _parameters = constructor is not null ? parametersOf(constructor) : UsesDefaultCreator ? [] : [.. contract.CreatorParameters];
        _arguments = [.. _parameters.Select(parameter => MemberNamed(parameter.PropertyName))];
        var isComplete = !LosesFields(arrives: member => member.IsSent && (member.CanAssign || _arguments.Contains(member)));
        NeedsConverter = choosesConstructor && (!isComplete || (contract.DefaultCreator is null && type.GetConstructors() is []));

        // After a constructor with parameters, Json.NET appends to each sequence that is not writable.
        // That can double the items of a list, and throws for a LINQ query.
        foreach (var member in Members)
        {
            var isSequence = member.Type != typeof(string) && member.Type.IsAssignableTo(typeof(IEnumerable));
            member.Property.Writable = member.CanAssign || (_parameters.Count > 0 && isSequence);
        }

        if (choosesConstructor)
            Use(constructor, isComplete);
    }

    public JsonObjectContract Contract { get; }

    public Type Type { get; }

    public IReadOnlyList<StoredMember> Members { get; }

    /// <summary>Whether a copy of the members falls short: the type has hidden state, or its instances may be singletons.</summary>
    public bool NeedsConverter { get; }

    /// <summary>The members that are assigned after the constructor has run.</summary>
    public IEnumerable<StoredMember> Assigned => Members.Where(member => member is { IsSent: true, CanAssign: true }).Except(_arguments)!;

    private bool UsesDefaultCreator => Contract is { DefaultCreator: not null, OverrideCreator: null };

    private static bool IsExcluded(MemberInfo member) => TypeMembers.HasJsonIgnore(member) || ObjectRules.IsExcluded(member)
        || member.IsDefined(typeof(JsonIgnoreAttribute)) || member.IsDefined(typeof(JsonExtensionDataAttribute));

    private bool LosesFields(Func<StoredMember, bool> arrives) => TypeMembers.FieldsOf(Type).Any(field =>
        !IsExcluded(field) && !field.FieldType.IsAssignableTo(typeof(Delegate)) && field.FieldType != typeof(Lock)
        && !Members.Any(member => member.Shows(field) && (arrives(member) || IsExcluded(member.Info))));

    private StoredMember? MemberNamed(string? name) =>
        Contract.Properties.GetClosestMatchProperty(name ?? "")?.ValueProvider as StoredMember
        ?? Members.FirstOrDefault(member => member.Info.Name.Equals(name, StringComparison.OrdinalIgnoreCase));

    /// <summary>Returns null to use the parameterless constructor, or none if there is none.</summary>
    private ConstructorInfo? ChooseConstructor()
    {
        var all = Type.GetConstructors(TypeMembers.Declared);
        var marked = Array.Find(all, each => each.IsDefined(typeof(WebConstructorAttribute)));
        var chosen = marked
            ?? (Type.GetConstructors() is [var only] ? only : all.Where(TakesMembers).MaxBy(each => each.GetParameters().Length));
        if (chosen is null || !UsesDefaultCreator)
            return chosen;

        // Only the parameterless constructor allows cycles, so it is used wherever it suffices.
        var taken = chosen.GetParameters().Select(parameter => MemberNamed(parameter.Name)).OfType<StoredMember>();
        var isNeeded = marked is null
            ? TakesMembers(chosen) && taken.Any(member => !member.CanAssign) && LosesFields(arrives: member => member.CanAssign)
            : taken.Any(member => !member.HasSetter);
        return isNeeded ? chosen : null;
    }

    private bool TakesMembers(ConstructorInfo constructor) => constructor.GetParameters().All(parameter =>
        MemberNamed(parameter.Name) is { IsSent: true } member && member.Type.IsAssignableTo(parameter.ParameterType));

    private void Use(ConstructorInfo? constructor, bool isComplete)
    {
        Contract.CreatorParameters.Clear();
        foreach (var parameter in _parameters)
            Contract.CreatorParameters.Add(parameter);

        var create = Contract.DefaultCreator ?? (isComplete ? () => RuntimeHelpers.GetUninitializedObject(Type) : null);
        var lacksArguments = isComplete && _arguments.Contains(null) && _arguments.All(member => member?.CanAssign is not false);
        Contract.OverrideCreator = constructor is not null ? arguments => Create(constructor, arguments, lacksArguments)
            : create is null ? null
            : _ => create();
    }

    private object Create(ConstructorInfo constructor, object?[] arguments, bool lacksArguments)
    {
        object created;
        try
        {
            created = constructor.Invoke(BindingFlags.DoNotWrapExceptions, binder: null, [.. arguments], culture: null);
        }
        catch (Exception failure) when (lacksArguments && failure is NullReferenceException or ArgumentNullException)
        {
            // A constructor such as OrderPlaced(Order order) needs an object that the message does not hold.
            created = RuntimeHelpers.GetUninitializedObject(Type);
            foreach (var (member, argument) in _arguments.Zip(arguments).Where(each => each.Second is not null))
                member?.SetValue(created, argument);
        }

        foreach (var (member, argument) in _arguments.Zip(arguments))
            member?.UndoConversion(created, argument);

        return created;
    }
}
