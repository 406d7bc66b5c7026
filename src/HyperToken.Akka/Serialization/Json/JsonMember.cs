using System.Buffers.Binary;
using System.Collections;
using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;
using Newtonsoft.Json;
using Newtonsoft.Json.Serialization;
using JsonIncludeAttribute = System.Text.Json.Serialization.JsonIncludeAttribute;

namespace HyperToken.Serialization;

/// <summary>Reads and assigns a field or property. A property without a setter is assigned through its field.</summary>
internal sealed class JsonMember : IValueProvider
{
    private const byte LoadThis = 0x02;
    private const byte LoadField = 0x7B;
    private const byte Return = 0x2A;

    private static readonly ConcurrentDictionary<Type, Refill?> Refills = new();

    private readonly IValueProvider _accessors;
    private readonly Func<object, object, bool> _haveSameJson;
    private readonly bool _isSimple;
    private readonly bool _hasCustomSetter;
    private readonly bool _isDeclaredMutable;
    private readonly FieldInfo[] _statics;

    public JsonMember(MemberInfo info, JsonProperty property, Func<object, object, bool> haveSameJson)
    {
        Info = info;
        Property = property;
        _accessors = property.ValueProvider!;
        _haveSameJson = haveSameJson;
        _isSimple = JsonValues.IsSimple(Type);
        _hasCustomSetter = info is PropertyInfo { SetMethod: { } setter } && !setter.IsDefined(typeof(CompilerGeneratedAttribute));
        Field = info as FieldInfo ?? FieldOf((PropertyInfo)info);
        HasSetter = property.Writable || info is PropertyInfo { CanWrite: true } or FieldInfo { IsInitOnly: false, IsLiteral: false };
        CanAssign = HasSetter || (Field is { IsStatic: false } && !TypeMembers.IsBuiltIn(info.DeclaringType!) && IsData(Type)
            && !TypeMembers.HasJsonIgnore(info));
        _isDeclaredMutable = Field is not null && TypeMembers.ItemTypeOf(Field.FieldType) is not null;
        _statics = info.DeclaringType!.GetFields(BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic);
        IsNonPublicInput = !property.Readable && info is not PropertyInfo { CanRead: false } && !TypeMembers.HasJsonIgnore(info)
            && (info.IsDefined(typeof(JsonIncludeAttribute)) || Field is not null);
        property.Readable |= IsNonPublicInput;
    }

    private delegate bool Refill(object collection, object items, bool mayClear);

    public MemberInfo Info { get; }

    public JsonProperty Property { get; }

    public Type Type => Property.PropertyType!;

    /// <summary>The field that holds the value, if it is known.</summary>
    public FieldInfo? Field { get; }

    public bool HasSetter { get; }

    public bool CanAssign { get; }

    /// <summary>Whether a request can set the member although it has no public getter.</summary>
    public bool IsNonPublicInput { get; }

    /// <summary>Whether a getter that throws, as <c>First</c> of an empty order does, counts as null because nothing is lost.</summary>
    public bool MayThrow { get; set; }

    public bool IsSent => Property is { Ignored: false, Readable: true };

    /// <summary>Whether the member stands for a field. Unlike a <c>new</c> member, an override also does for an inherited one.</summary>
    public bool Shows(FieldInfo field) => Field?.HasSameMetadataDefinitionAs(field) is true
        || (TypeMembers.BelongsTo(field, Info)
            && (Field is null || Field.DeclaringType == field.DeclaringType || Info is PropertyInfo { GetMethod.IsVirtual: true }));

    public object? GetValue(object target)
    {
        // A getter may show only some items of its field, and a comparison must notice that the others are lost.
        if (_isDeclaredMutable && MessageWriter.IsComparing && Field!.GetValue(target) is { } items && Type.IsInstanceOfType(items))
            return items;

        try
        {
            return _accessors.GetValue(target);
        }
        catch (JsonSerializationException) when (MayThrow)
        {
            return null;
        }
    }

    /// <summary>Returns false if the getter throws, or if no <c>object</c> can hold a value of the member's type.</summary>
    public bool TryGetValue(object target, out object? value)
    {
        value = null;
        if (Type.IsPointer || Type.IsFunctionPointer || Type.IsByRefLike)
            return false;

        try
        {
            value = GetValue(target);
            return true;
        }
        catch (JsonSerializationException)
        {
            return false;
        }
    }

    public void SetValue(object target, object? value)
    {
        if (!CanAssign)
            TryRefill(GetValue(target), value, mayClear: false);
        else if (HasSetter || _isSimple || !TryKeep(Field!.GetValue(target), value, Field.FieldType))
            Replace(target, value);
    }

    public void Replace(object target, object? value)
    {
        if (HasSetter)
            _accessors.SetValue(target, value);
        else
            Field!.SetValue(target, value);

        if (_hasCustomSetter)
            UndoConversion(target, value);
    }

    /// <summary>A constructor or setter that converts its argument, for example to a hash, has done so on the publisher already.</summary>
    public void UndoConversion(object target, object? sent)
    {
        if (_isSimple && Field is not null && sent is not null && !sent.Equals(GetValue(target)) && Field.FieldType.IsInstanceOfType(sent))
            Field.SetValue(target, sent);
    }

    private static FieldInfo? FieldOf(PropertyInfo property)
    {
        var owner = property.DeclaringType!;
        if (property.GetMethod?.GetMethodBody()?.GetILAsByteArray() is [LoadThis, LoadField, .. { Length: sizeof(int) } token, Return])
            return owner.Module.ResolveField(BinaryPrimitives.ReadInt32LittleEndian(token), owner.GenericTypeArguments, null);

        // Any other getter may compute its value. Trust the name only for an auto-property, whose code a coverage tool may have changed,
        // and for a view of a collection.
        var named = Array.Find(owner.GetFields(TypeMembers.Declared), field => TypeMembers.BelongsTo(field, property));
        var isView = named is not null && TypeMembers.ItemTypeOf(named.FieldType) is { } item
            && property.PropertyType.IsAssignableTo(typeof(IEnumerable<>).MakeGenericType(item));
        return isView || property.GetMethod?.IsDefined(typeof(CompilerGeneratedAttribute)) is true ? named : null;
    }

    /// <summary>False for .NET's services and handles, such as an <c>Encoding</c>, which are better left to the initializer.</summary>
    private static bool IsData(Type declared) => (Nullable.GetUnderlyingType(declared) ?? declared) is var type
        && (!TypeMembers.IsBuiltIn(type) || (type.IsValueType && type != typeof(CancellationToken)) || JsonValues.IsUntyped(type)
            || JsonValues.IsSimple(type) || TextForm.Of(type) is not null
            || Array.Exists([typeof(IEnumerable), typeof(ITuple)], type.IsAssignableTo));

    private static bool TryRefill(object? collection, object? items, bool mayClear) =>
        collection is not (null or Array) && items is not null
        && Refills.GetOrAdd(collection.GetType(), RefillOf)?.Invoke(collection, items, mayClear) is true;

    private static Refill? RefillOf(Type type) =>
        TypeMembers.ItemTypeOf(type) is { } item && TextForm.Of(type) is null ? TypeMembers.Call<Refill>(Refilling<object>, [item]) : null;

    private static Refill Refilling<T>() => (target, items, mayClear) =>
    {
        if (target is not ICollection<T> { IsReadOnly: false } collection || (collection.Count > 0 && !mayClear))
            return false;

        collection.Clear();
        foreach (var item in (IEnumerable<T>)items)
            collection.Add(item);

        return true;
    };

    /// <summary>
    /// Keeps the object that the constructor made if possible, because it may be a singleton, or have a comparer or event handlers. A
    /// collection with other items may be shared, so it is cleared only if the field cannot hold the new one.
    /// </summary>
    private bool TryKeep(object? current, object? value, Type fieldType) =>
        current is not null && value is not null
        && (ReferenceEquals(current, value)
            || (!MayBeShared(current) && TryRefill(current, value, mayClear: !fieldType.IsInstanceOfType(value)))
            || _haveSameJson(current, value));

    /// <summary>Filling a static empty collection would put the items of one message into all others.</summary>
    private bool MayBeShared(object collection) =>
        !_isDeclaredMutable || Array.Exists(_statics, field => ReferenceEquals(field.GetValue(null), collection));
}
