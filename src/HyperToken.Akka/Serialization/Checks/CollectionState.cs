using System.Collections;
using System.Collections.Concurrent;
using System.Reflection;

namespace HyperToken.Serialization;

/// <summary>Knows what a collection has besides its items, which are all that JSON carries.</summary>
internal static class CollectionState
{
    /// <summary>A read-only wrapper has no comparer of its own, and shows the wrapped collection only to its subclasses.</summary>
    private static readonly string[] ComparerNames = ["Comparer", "KeyComparer", "EqualityComparer", "Dictionary", "Set"];

    /// <summary>The types that the process has loaded limit its size.</summary>
    private static readonly ConcurrentDictionary<Type, Traits> Known = new();

    /// <summary>Whether a collection is one of .NET's that only hold items, so that another with the same items can stand in.</summary>
    public static bool IsInterchangeable(Type type) => TraitsOf(type).IsInterchangeable;

    /// <summary>Returns an array in place of a query or a collection expression, whose class no receiver can create.</summary>
    public static object Materialize(object value) =>
        value is IEnumerable and not string && TraitsOf(value.GetType()).ViewedItem is { } item
            ? TypeMembers.Call<object>(Enumerable.ToArray<object>, [item], value)
            : value;

    /// <summary>Returns null for the default comparer, and for a collection without one.</summary>
    public static object? ComparerOf(object collection) => ComparerOf(collection, TraitsOf(collection.GetType()));

    /// <summary>Returns a callback that has a message checked if a collection of a declared type has more than its items.</summary>
    public static Action<object> WatcherOf(Type declared)
    {
        var usual = TraitsOf(declared);
        return collection =>
        {
            var traits = collection.GetType() == declared ? usual : TraitsOf(collection.GetType());
            if (!traits.IsInterchangeable || ComparerOf(collection, traits) is not null)
                JsonOutput.Doubt();
        };
    }

    private static object? ComparerOf(object collection, Traits traits) => traits.Comparer?.GetValue(collection) switch
    {
        IEnumerable wrapped => ComparerOf(wrapped),
        var comparer => Array.IndexOf(traits.DefaultComparers, comparer) >= 0 ? null : comparer,
    };

    private static Traits TraitsOf(Type type) => Known.GetOrAdd(type, static type =>
    {
        var comparer = TypeMembers.PropertiesOf(type)
            .FirstOrDefault(property => ComparerNames.Contains(property.Name) && IsOfNet(property.DeclaringType!));
        return new Traits(type.IsArray || IsOfNet(type) || IsView(type), comparer, DefaultsOf(comparer?.PropertyType), ViewedItemOf(type));
    });

    /// <summary>Returns null unless the type is a hidden view, all of whose interfaces with state an array has too.</summary>
    private static Type? ViewedItemOf(Type type)
    {
        var interfaces = type.GetInterfaces().Where(each => each.IsGenericType).ToLookup(each => each.GetGenericTypeDefinition());
        return !type.IsVisible && IsView(type) && !interfaces.Contains(typeof(IGrouping<,>)) && !interfaces.Contains(typeof(ILookup<,>))
            ? interfaces[typeof(IEnumerable<>)].FirstOrDefault()?.GenericTypeArguments[0]
            : null;
    }

    /// <summary>Whether a type implements a query, an iterator, a collection expression or a slice.</summary>
    private static bool IsView(Type type) => type.Name.StartsWith('<')
        || (CreatableTypes.IsFramework(type) && (type.IsValueType || type.Namespace is "System.Linq" or "Microsoft.FSharp.Collections"));

    private static bool IsOfNet(Type type) => type.Namespace?.StartsWith("System.Collections", StringComparison.Ordinal) is true;

    private static object?[] DefaultsOf(Type? comparer) =>
        comparer is { GenericTypeArguments: [var item] } ? TypeMembers.Call<object?[]>(DefaultsOf<object>, [item], comparer) : [];

    private static object?[] DefaultsOf<T>(Type comparer) =>
        comparer == typeof(IComparer<T>) ? [Comparer<T>.Default] : [EqualityComparer<T>.Default, StringComparer.Ordinal];

    private sealed record Traits(bool IsInterchangeable, PropertyInfo? Comparer, object?[] DefaultComparers, Type? ViewedItem);
}
