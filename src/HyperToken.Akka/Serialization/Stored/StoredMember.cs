using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;
using Newtonsoft.Json.Serialization;
using JsonIncludeAttribute = System.Text.Json.Serialization.JsonIncludeAttribute;

namespace HyperToken.Serialization;

/// <summary>Assigns a field or property. A property without a setter is assigned through its field.</summary>
internal sealed class StoredMember : IValueProvider
{
    private static readonly StateComparer Comparer = new(hasConverter: _ => false);

    private readonly IValueProvider _accessors;
    private readonly bool _hasCustomSetter;

    /// <summary>The field that holds the value, if it is known.</summary>
    private readonly FieldInfo? _field;

    public StoredMember(MemberInfo info, JsonProperty property)
    {
        Info = info;
        Property = property;
        _accessors = property.ValueProvider!;
        _hasCustomSetter = info is PropertyInfo { SetMethod: { } setter } && !setter.IsDefined(typeof(CompilerGeneratedAttribute));
        _field = FieldAccess.FieldBehind(info) ?? FieldNamedAfter((PropertyInfo)info);
        var isIgnored = TypeMembers.HasJsonIgnore(info);
        HasSetter = property.Writable || info is PropertyInfo { CanWrite: true } or FieldInfo { IsInitOnly: false, IsLiteral: false };
        CanAssign = HasSetter
            || (_field is { IsStatic: false } && !TypeMembers.IsBuiltIn(info.DeclaringType!) && IsData(Type) && !isIgnored);
        property.Readable |= info is not PropertyInfo { CanRead: false } && !isIgnored
            && (info.IsDefined(typeof(JsonIncludeAttribute)) || _field is not null);
    }

    public MemberInfo Info { get; }

    public JsonProperty Property { get; }

    public Type Type => Property.PropertyType!;

    public bool HasSetter { get; }

    public bool CanAssign { get; }

    public bool IsSent => Property is { Ignored: false, Readable: true };

    /// <summary>Whether the member stands for a field. Unlike a <c>new</c> member, an override also does for an inherited one.</summary>
    public bool Shows(FieldInfo field) => _field?.HasSameMetadataDefinitionAs(field) is true
        || (TypeMembers.BelongsTo(field, Info)
            && (_field is null || _field.DeclaringType == field.DeclaringType || Info is PropertyInfo { GetMethod.IsVirtual: true }));

    public object? GetValue(object target) => _accessors.GetValue(target);

    public void SetValue(object target, object? value)
    {
        if (!CanAssign)
            TryRefill(GetValue(target), value, mayClear: false);
        else if (HasSetter || IsSimple(Type) || !TryKeep(_field!.GetValue(target), value))
            Replace(target, value);
    }

    public void Replace(object target, object? value)
    {
        if (HasSetter)
            _accessors.SetValue(target, value);
        else
            _field!.SetValue(target, value);

        if (_hasCustomSetter)
            UndoConversion(target, value);
    }

    /// <summary>A constructor or setter that converts its argument, for example to a hash, has done so on the publisher already.</summary>
    public void UndoConversion(object target, object? sent)
    {
        if (_field?.FieldType.IsInstanceOfType(sent) is true && IsSimple(Type) && !sent.Equals(GetValue(target)))
            _field.SetValue(target, sent);
    }

    /// <summary>
    /// Any other getter may compute its value. The name is trusted only for an auto-property, and a view of a collection.
    /// </summary>
    private static FieldInfo? FieldNamedAfter(PropertyInfo property)
    {
        var named = Array.Find(property.DeclaringType!.GetFields(TypeMembers.Declared), field => TypeMembers.BelongsTo(field, property));
        var isView = named is not null && TypeMembers.ItemTypeOf(named.FieldType) is { } item
            && property.PropertyType.IsAssignableTo(typeof(IEnumerable<>).MakeGenericType(item));
        return isView || property.GetMethod?.IsDefined(typeof(CompilerGeneratedAttribute)) is true ? named : null;
    }

    private static bool IsSimple(Type type) => (Nullable.GetUnderlyingType(type) ?? type) is var plain
        && (Type.GetTypeCode(plain) != TypeCode.Object || (TypeMembers.IsBuiltIn(plain) && plain.IsAssignableTo(typeof(ISpanFormattable))));

    /// <summary>False for .NET's services and handles, such as an <c>Encoding</c>, which are better left to the initializer.</summary>
    private static bool IsData(Type declared) => (Nullable.GetUnderlyingType(declared) ?? declared) is var type
        && (!TypeMembers.IsBuiltIn(type) || (type.IsValueType && type != typeof(CancellationToken)) || type.IsAssignableFrom(typeof(Enum))
            || IsSimple(type) || TextForm.Of(type) is not null || Array.Exists([typeof(IEnumerable), typeof(ITuple)], type.IsAssignableTo));

    private static bool TryRefill(object? collection, object? items, bool mayClear) =>
        collection is not (null or Array) && items is not null && TextForm.Of(collection.GetType()) is null
        && TypeMembers.ItemTypeOf(collection.GetType()) is { } item
        && TypeMembers.Call<bool>(TryRefill<object>, [item], collection, items, mayClear);

    private static bool TryRefill<T>(ICollection<T> collection, IEnumerable<T> items, bool mayClear)
    {
        if (collection.IsReadOnly || (collection.Count > 0 && !mayClear))
            return false;

        collection.Clear();
        foreach (var item in items)
            collection.Add(item);

        return true;
    }

    /// <summary>
    /// Keeps the object that the constructor made if possible, because it may be a singleton, or have a comparer or event handlers. A
    /// collection with other items may be shared, so it is cleared only if the field cannot hold the new one.
    /// </summary>
    private bool TryKeep(object? current, object? value) =>
        current is not null && value is not null
        && (ReferenceEquals(current, value)
            || (!MayBeShared(current) && TryRefill(current, value, mayClear: !_field!.FieldType.IsInstanceOfType(value)))
            || HaveSameContent(current, value));

    /// <summary>A stored collection has no comparer, so only its items can be compared.</summary>
    private static bool HaveSameContent(object current, object value) => current is IEnumerable one and not ValueType
        ? Comparer.FindChange(one.Cast<object>().ToList(), (value as IEnumerable)?.Cast<object>().ToList()) is null
        : Comparer.FindChange(current, value) is null;

    /// <summary>Filling a static empty collection would put the items of one message into all others.</summary>
    private bool MayBeShared(object collection) => TypeMembers.ItemTypeOf(_field!.FieldType) is null
        || Info.DeclaringType!.GetFields(BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic)
            .Any(field => ReferenceEquals(field.GetValue(null), collection));
}
