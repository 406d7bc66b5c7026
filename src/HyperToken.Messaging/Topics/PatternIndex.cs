using System.Runtime.InteropServices;
using HyperToken.Messaging.Payloads;

namespace HyperToken.Messaging.Topics;

/// <summary>Finds the items whose pattern matches a topic. It is a trie of words, so other patterns cost no time.</summary>
internal sealed class PatternIndex<T>
{
    /// <summary>
    /// Patterns come from other nodes, so the depth of the trie is limited: that bounds the stack, and the memory for one pattern.
    /// Longer patterns are indexed by this many leading words. If those match a topic, the patterns are compared with it one by one.
    /// </summary>
    public const int MaxDepth = 16;

    private readonly Node _root = new();
    private readonly List<T> _found = [];

    public bool IsEmpty => _root.IsEmpty;

    /// <summary>The number of nodes and patterns that the last search has looked at.</summary>
    public int Visited { get; private set; }

    public void Add(string pattern, T item)
    {
        var node = _root;
        foreach (var word in PathOf(pattern))
        {
            node.Children ??= [];
            node = CollectionsMarshal.GetValueRefOrAddDefault(node.Children, word, out _) ??= new Node();
        }

        (node.Entries ??= []).Add((pattern, item));
    }

    public void Remove(string pattern, T item) => Remove(_root, PathOf(pattern), (pattern, item));

    /// <summary>Returns the items of the patterns that match. The next search overwrites the result.</summary>
    public ReadOnlySpan<T> Matching(string topic)
    {
        _found.Clear();
        Visited = 0;
        Search(IsEmpty ? null : _root, topic, start: 0, depth: 0);
        return CollectionsMarshal.AsSpan(_found);
    }

    /// <summary>The words that lead to a pattern's node. Words after a <c>&gt;</c> have no meaning.</summary>
    private static ReadOnlySpan<string> PathOf(string pattern)
    {
        var words = pattern.Split('.', MaxDepth + 1);
        return words.AsSpan(0, Math.Min(MaxDepth, Array.IndexOf(words, ">") is >= 0 and var rest ? rest + 1 : words.Length));
    }

    private static void Remove(Node node, ReadOnlySpan<string> path, (string, T) entry)
    {
        if (path.IsEmpty)
        {
            node.Entries?.Remove(entry);
        }
        else if (node.Child(path[0]) is { } child)
        {
            Remove(child, path[1..], entry);
            if (child.IsEmpty)
                node.Children!.Remove(path[0]);
        }
    }

    /// <summary>Searches below a node. The topic's next word begins at <paramref name="start"/>.</summary>
    private void Search(Node? node, string topic, int start, int depth)
    {
        if (node is null)
            return;

        Visited++;
        if (start > topic.Length || depth == MaxDepth)
        {
            Collect(node, topic);
            return;
        }

        var end = topic.IndexOf('.', start) is >= 0 and var dot ? dot : topic.Length;

        // A topic may have the words * and >, too. They must not find the same patterns twice.
        if (topic.AsSpan(start..end) is not ("*" or ">") and var word)
            Search(node.Child(word), topic, end + 1, depth + 1);

        Search(node.Child("*"), topic, end + 1, depth + 1);
        Collect(node.Child(">"), topic);
    }

    private void Collect(Node? node, string topic)
    {
        foreach (var (pattern, item) in CollectionsMarshal.AsSpan(node?.Entries))
        {
            Visited++;
            if (TopicPattern.Matches(pattern, topic))
                _found.Add(item);
        }
    }

    private sealed class Node
    {
        public Dictionary<string, Node>? Children { get; set; }

        public List<(string Pattern, T Item)>? Entries { get; set; }

        public bool IsEmpty => Children is not { Count: > 0 } && Entries is not { Count: > 0 };

        public Node? Child(ReadOnlySpan<char> word) =>
            Children is not null && Children.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(word, out var child) ? child : null;
    }
}
