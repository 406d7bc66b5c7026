using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.Serialization;
using Newtonsoft.Json;
using Newtonsoft.Json.Serialization;
using WebConstructorAttribute = System.Text.Json.Serialization.JsonConstructorAttribute;

namespace HyperToken.Serialization;

/// <summary>Decides which constructor creates an object, and through which parameter, setter or field each member arrives.</summary>
internal sealed class ObjectShape
{
    private static readonly Type[] Exclusions =
    [
        typeof(JsonIgnoreAttribute), typeof(IgnoreDataMemberAttribute), typeof(NonSerializedAttribute), typeof(JsonExtensionDataAttribute),
    ];

    private readonly ConstructorInfo? _constructor;
    private readonly IList<JsonProperty> _parameters;

    /// <summary>The member that supplies each parameter.</summary>
    private readonly JsonMember?[] _arguments;

    public ObjectShape(JsonObjectContract contract, Type type, Func<ConstructorInfo, IList<JsonProperty>> parametersOf)
    {
        Contract = contract;
        Type = type;
        Members = [.. contract.Properties.Select(property => (JsonMember)property.ValueProvider!)];
        ChoosesConstructor = !TypeMembers.IsBuiltIn(type) && !type.IsAbstract && !type.IsAssignableTo(typeof(Exception))
            && contract.MemberSerialization != MemberSerialization.Fields
            && !type.GetConstructors(TypeMembers.Declared).Any(each => each.IsDefined(typeof(JsonConstructorAttribute)));
        _constructor = ChoosesConstructor ? ChooseConstructor() : null;
        _parameters = _constructor is not null ? parametersOf(_constructor) : UsesDefaultCreator ? [] : [.. contract.CreatorParameters];
        _arguments = [.. _parameters.Select(parameter => MemberNamed(parameter.PropertyName))];
        LostFields = [.. FieldsLostWith(Arrives)];
        NeedsConverter = LostFields.Count > 0 || (ChoosesConstructor && contract.DefaultCreator is null && type.GetConstructors() is []);
    }

    public JsonObjectContract Contract { get; }

    public Type Type { get; }

    public IReadOnlyList<JsonMember> Members { get; }

    /// <summary>False if the application or Json.NET decides how the object is created.</summary>
    public bool ChoosesConstructor { get; }

    /// <summary>The fields whose values do not arrive, although no attribute excludes them.</summary>
    public List<FieldInfo> LostFields { get; }

    /// <summary>Whether a copy of the members falls short: the type has hidden state, or its instances may be singletons.</summary>
    public bool NeedsConverter { get; }

    public bool HasParameters => _parameters.Count > 0;

    /// <summary>The members that a reader assigns after the constructor has run.</summary>
    public IEnumerable<JsonMember> Assigned => Members.Where(member => member is { IsSent: true, CanAssign: true } && !IsArgument(member));

    private bool UsesDefaultCreator => Contract is { DefaultCreator: not null, OverrideCreator: null };

    public static void MakeSkippable(JsonMember member, bool reportsLosses)
    {
        // A converter would bypass the options of [JsonProperty].
        if (JsonValues.IsSimple(member.Type) || member.Property is { HasMemberAttribute: true } or { Converter.CanWrite: false })
            return;

        var inner = member.Property.Converter ?? new WritingConverter(JsonValues.Write);
        member.Property.Converter = new WritingConverter((writer, value, serializer) =>
            MessageWriter.Current.WriteSkippable(() => inner.WriteJson(writer, value, serializer), reportsLosses));
    }

    public void PrepareWriting(Predicate<Type> isHandle)
    {
        foreach (var member in Members.Where(member => member.IsSent))
        {
            if (member.IsNonPublicInput)
                NonPublicValues.Guard(member, isHandle);

            if (!Arrives(member))
                PrepareComputed(member);
            else if (member.IsNonPublicInput)
                MakeSkippable(member, reportsLosses: true);
        }
    }

    public void PrepareReading()
    {
        // After a constructor with parameters, Json.NET appends to each sequence that is not writable.
        // That can double the items of a list, and throws for a LINQ query.
        foreach (var member in Members)
        {
            member.Property.Writable =
                member.CanAssign || (HasParameters && member.Type != typeof(string) && member.Type.IsAssignableTo(typeof(IEnumerable)));
        }

        if (!ChoosesConstructor)
            return;

        Contract.CreatorParameters.Clear();
        foreach (var parameter in _parameters)
            Contract.CreatorParameters.Add(parameter);

        var create = Contract.DefaultCreator ?? (LostFields is [] ? () => RuntimeHelpers.GetUninitializedObject(Type) : null);
        Contract.OverrideCreator = _constructor is not null ? CreatorOf(_constructor) : create is null ? null : _ => create();
    }

    private static bool IsExcluded(MemberInfo member) => TypeMembers.HasJsonIgnore(member) || Array.Exists(Exclusions, member.IsDefined);

    /// <summary>A computed property is still sent, because the receiver's version of the class may have a setter.</summary>
    private void PrepareComputed(JsonMember member)
    {
        MakeSkippable(member, reportsLosses: false);
        member.MayThrow = LostFields is [];

        // A property such as Money.Negated would recurse until the stack overflows.
        var isWanted = member.Property.ShouldSerialize;
        member.Property.ShouldSerialize = target => MessageWriter.Current is { OmitsComputedValues: false } writer
            && !(writer.IsInSkippableValue && member.Type == Type) && isWanted?.Invoke(target) is not false;
    }

    private bool IsArgument(JsonMember member) => _arguments.Contains(member);

    private bool Arrives(JsonMember member) => member.IsSent && (member.CanAssign || IsArgument(member));

    private JsonMember? MemberNamed(string? name) =>
        Contract.Properties.GetClosestMatchProperty(name ?? "")?.ValueProvider as JsonMember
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

        // Earlier releases used the parameterless constructor, and only that one allows cycles. Keep it wherever it suffices.
        var taken = chosen.GetParameters().Select(parameter => MemberNamed(parameter.Name)).OfType<JsonMember>();
        var isNeeded = marked is null
            ? TakesMembers(chosen) && taken.Any(member => !member.CanAssign) && FieldsLostWith(member => member.CanAssign).Any()
            : taken.Any(member => !member.HasSetter);
        return isNeeded ? chosen : null;
    }

    private bool TakesMembers(ConstructorInfo constructor) => constructor.GetParameters().All(parameter =>
        MemberNamed(parameter.Name) is { IsSent: true } member && member.Type.IsAssignableTo(parameter.ParameterType));

    private ObjectConstructor<object> CreatorOf(ConstructorInfo constructor)
    {
        var invoker = ConstructorInvoker.Create(constructor);
        var lacksArguments = _arguments.Contains(null) && LostFields is [] && _arguments.All(member => member?.CanAssign is not false);
        return arguments =>
        {
            object created;
            try
            {
                created = invoker.Invoke(arguments.AsSpan());
            }
            catch (Exception failure) when (lacksArguments && failure is NullReferenceException or ArgumentNullException)
            {
                // A constructor such as OrderPlaced(Order order) needs an object that the message does not hold.
                return CreateWithoutConstructor(arguments);
            }

            for (var i = 0; i < arguments.Length; i++)
                _arguments[i]?.UndoConversion(created, arguments[i]);

            return created;
        };
    }

    private object CreateWithoutConstructor(object?[] arguments)
    {
        var created = RuntimeHelpers.GetUninitializedObject(Type);
        foreach (var (member, argument) in _arguments.Zip(arguments).Where(each => each.Second is not null))
            member?.SetValue(created, argument);

        return created;
    }

    private IEnumerable<FieldInfo> FieldsLostWith(Func<JsonMember, bool> arrives) => TypeMembers.FieldsOf(Type).Where(field =>
        !IsExcluded(field) && !field.FieldType.IsAssignableTo(typeof(Delegate)) && field.FieldType != typeof(Lock)
        && !Members.Any(member => member.Shows(field) && (arrives(member) || IsExcluded(member.Info))));
}
