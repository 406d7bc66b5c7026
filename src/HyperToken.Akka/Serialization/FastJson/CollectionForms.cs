using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Runtime.InteropServices;
using System.Text.Json;

namespace HyperToken.Serialization;

/// <summary>The form of an array, a list or a set. It names the collection's type only for a set or an interface.</summary>
internal sealed class ListForm<TList, T>(JsonForm<T> item) : JsonForm<TList>
    where TList : IEnumerable<T>
{
    private static readonly Kind[] Kinds =
    [
        new(typeof(T[]), items => items.ToArray()),
        new(typeof(List<T>), items => items),
        new(typeof(HashSet<T>), items => items.ToHashSet()),
        new(typeof(ImmutableList<T>), items => items.ToImmutableList()),
        new(typeof(ImmutableArray<T>), items => items.ToImmutableArray()),
    ];

    /// <summary>The program's types limit its size.</summary>
    private readonly ConcurrentDictionary<Type, Kind?> _kinds = new();
    private readonly Kind? _declared = typeof(TList) == typeof(HashSet<T>) ? null : KindOf(typeof(TList));

    public override bool TryWrite(JsonOutput output, TList value)
    {
        var type = value.GetType();
        if (value is HashSet<T> set && !ReferenceEquals(set.Comparer, EqualityComparer<T>.Default))
            return false;
        if (_declared is not null)
            return type == _declared.Type && TryWriteItems(output, value);
        if (_kinds.GetOrAdd(type, KindOf) is not { } kind)
            return false;

        kind.Label.StartObject(output.Json);
        output.Json.WritePropertyName("$values"u8);
        var isWritten = TryWriteItems(output, value);
        output.Json.WriteEndObject();
        return isWritten;
    }

    public override bool TryRead(ref Utf8JsonReader reader, out TList value)
    {
        value = default!;
        if ((_declared ?? ReadKind(ref reader)) is not { } kind || reader.TokenType != JsonTokenType.StartArray)
            return false;

        List<T> items = [];
        while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
        {
            if (!item.TryReadItem(ref reader, out var read))
                return false;

            items.Add(read);
        }

        if (kind.Create(items) is not TList created)
            return false;

        value = created;
        return _declared is not null || reader.TryClose();
    }

    /// <summary>
    /// A collection expression travels as an array. A query has no kind, because it may not run twice, as it would if a later value leaves
    /// the message to Json.NET. Bytes have none, because Json.NET expects Base64.
    /// </summary>
    private static Kind? KindOf(Type type)
    {
        var created = type.Name.StartsWith("<>z__ReadOnly", StringComparison.Ordinal) ? JsonCollections.CreatableFor(type) : type;
        return created == typeof(byte[]) ? null : Array.Find(Kinds, kind => kind.Type == created);
    }

    private static Kind? ReadKind(ref Utf8JsonReader reader)
    {
        foreach (var kind in reader.TryOpen("$type"u8) ? Kinds : [])
        {
            if (kind.Label.Is(reader.ValueSpan))
                return reader.Read() && reader.TryEnter("$values"u8) ? kind : null;
        }

        return null;
    }

    private bool TryWriteItems(JsonOutput output, TList value)
    {
        ReadOnlySpan<T> items = value is List<T> list ? CollectionsMarshal.AsSpan(list) : value as T[] ?? [.. value];
        output.Json.WriteStartArray();
        foreach (var each in items)
        {
            if (!item.TryWriteItem(output, each))
                return false;
        }

        output.Json.WriteEndArray();
        return true;
    }

    private sealed record Kind(Type Type, Func<List<T>, object> Create)
    {
        public TypeLabel Label { get; } = new(Type);
    }
}

/// <summary>The form of a dictionary with strings as keys. It names the dictionary's type only if the member is an interface.</summary>
internal sealed class DictionaryForm<TDictionary, T>(JsonForm<T> item) : JsonForm<TDictionary>
    where TDictionary : class
{
    private readonly TypeLabel? _label = typeof(TDictionary).IsInterface ? new(typeof(Dictionary<string, T>)) : null;

    public override bool TryWrite(JsonOutput output, TDictionary value)
    {
        if (value is not Dictionary<string, T> entries || value.GetType() != typeof(Dictionary<string, T>) || !output.IsFirstUse(value)
            || !(entries.Comparer.Equals(EqualityComparer<string>.Default) || entries.Comparer.Equals(StringComparer.Ordinal)))
            return false;

        if (_label is null)
            output.Json.WriteStartObject();
        else
            _label.StartObject(output.Json);

        foreach (var (key, each) in entries)
        {
            if (MayBeReserved(key) || !JsonOutput.IsWellFormed(key))
                return false;

            output.Json.WritePropertyName(key);
            if (!item.TryWriteItem(output, each))
                return false;
        }

        output.Json.WriteEndObject();
        return true;
    }

    public override bool TryRead(ref Utf8JsonReader reader, out TDictionary value)
    {
        Dictionary<string, T> entries = [];
        value = (TDictionary)(object)entries;
        if (!(_label is null ? reader.TokenType == JsonTokenType.StartObject : reader.TryOpen("$type"u8) && _label.Is(reader.ValueSpan)))
            return false;

        while (reader.Read() && reader.TokenType != JsonTokenType.EndObject)
        {
            var key = reader.GetString()!;
            if (MayBeReserved(key) || !reader.Read() || !item.TryReadItem(ref reader, out var read))
                return false;

            entries[key] = read;
        }

        return true;
    }

    /// <summary>See the escaping in <see cref="JsonDictionaries"/>.</summary>
    private static bool MayBeReserved(string key) => key is ['$' or '\0', ..];
}
