using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.Dynamic;
using System.Numerics;
using Akka.Actor;
using HyperToken.Serialization;

namespace HyperToken.Serializers;

/// <summary>The types of .NET and Akka.NET that every message may contain.</summary>
internal static class StandardTypes
{
    private static readonly HashSet<Type> Collections =
    [
        typeof(List<>), typeof(HashSet<>), typeof(SortedSet<>), typeof(Queue<>), typeof(LinkedList<>),
        typeof(Dictionary<,>), typeof(SortedDictionary<,>), typeof(SortedList<,>), typeof(ReadOnlyDictionary<,>),
        typeof(ConcurrentDictionary<,>),
        typeof(ImmutableArray<>), typeof(ImmutableList<>), typeof(ImmutableHashSet<>), typeof(ImmutableSortedSet<>),
        typeof(ImmutableQueue<>), typeof(ImmutableStack<>), typeof(ImmutableDictionary<,>), typeof(ImmutableSortedDictionary<,>),
    ];

    public static IReadOnlyList<Type> All { get; } =
    [
        .. Collections,
        .. Collections.SelectMany(type => type.GetInterfaces())
            .Select(type => type.IsGenericType ? type.GetGenericTypeDefinition() : type)
            .Where(type => type.IsPublic && type.IsAssignableTo(typeof(IEnumerable))),
        .. TextForm.All.Select(form => form.Type),
        typeof(ObservableCollection<>), typeof(ConcurrentQueue<>), typeof(ConcurrentStack<>), typeof(OrderedDictionary<,>),
        typeof(ArrayList), typeof(Hashtable), typeof(ExpandoObject), typeof(Memory<>), typeof(ReadOnlyMemory<>),
        typeof(Stack<>), typeof(Collection<>), typeof(ReadOnlyCollection<>), typeof(KeyValuePair<,>), typeof(DictionaryEntry),
        typeof(object), typeof(string), typeof(char), typeof(bool), typeof(Guid), typeof(Version), typeof(Nullable<>),
        typeof(byte), typeof(sbyte), typeof(short), typeof(ushort), typeof(int), typeof(uint), typeof(long), typeof(ulong),
        typeof(Int128), typeof(UInt128), typeof(BigInteger), typeof(Half), typeof(float), typeof(double), typeof(decimal),
        typeof(DateTime), typeof(DateTimeOffset), typeof(DateOnly), typeof(TimeOnly), typeof(TimeSpan),
        .. Enumerable.Range(1, 8).SelectMany(size =>
            (Type[])[Type.GetType($"System.ValueTuple`{size}")!, Type.GetType($"System.Tuple`{size}")!]),
        typeof(Uri), typeof(UriSurrogate),
        typeof(IActorRef), typeof(ActorRefBase.Surrogate), typeof(Nobody.NobodySurrogate),
        typeof(ActorPath), typeof(ActorPath.Surrogate), typeof(Address), typeof(Address.AddressSurrogate),
    ];

    /// <summary>Whether Hyperion writes the type item by item. Collections with a <c>StandardLayout</c> do not count.</summary>
    public static bool IsCollection(Type type) =>
        type.IsArray || (type.IsGenericType && Collections.Contains(type.GetGenericTypeDefinition()));
}
