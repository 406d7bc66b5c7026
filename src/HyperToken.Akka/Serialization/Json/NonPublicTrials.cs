using System.Collections.Concurrent;
using System.Text;

namespace HyperToken.Serialization;

/// <summary>How much of a message a receiver gets, from worst to best.</summary>
internal enum Readability
{
    None,

    /// <summary>The message arrives without its get-only members and its default values.</summary>
    OnlyWithAkka,
    Complete,
}

/// <summary>Finds out by writing and reading which values of non-public members a message can carry. Any thread may call it.</summary>
internal sealed class NonPublicTrials(ExactJson json)
{
    /// <summary>
    /// The values that have been read once. Failures are not remembered, because the next list of the same type may hold other items.
    /// The program's types limit its size.
    /// </summary>
    private readonly ConcurrentDictionary<NonPublicValue, bool> _readable = new();

    /// <summary>Reads a message only if its non-public members hold a new type, because reading runs the application's code.</summary>
    public Readability ReadabilityOf(byte[] message, NonPublicValues values)
    {
        if (values.Written.Count == 0 || values.Written.All(_readable.ContainsKey))
            return Readability.Complete;

        var readability = json.ReadabilityOf(message);
        if (readability == Readability.Complete)
        {
            foreach (var value in values.Written)
                _readable.TryAdd(value, true);
        }

        return readability;
    }

    /// <summary>Starts without the values, and adds each one that does no harm. Throws if a public member cannot be written.</summary>
    public HashSet<NonPublicValue> FindSendable(object message)
    {
        HashSet<NonPublicValue> sendable = [];
        HashSet<NonPublicValue> tried = [];
        var best = Write(message, sendable);

        // Adding a value may reveal further non-public members inside it.
        while (best.Values.LeftOut.FirstOrDefault(value => !tried.Contains(value)) is { } next)
        {
            tried.Add(next);
            if (TryWrite(message, [.. sendable, next]) is not { } draft || IsWorse(draft, best))
                continue;

            sendable.Add(next);
            best = draft;
        }

        return sendable;
    }

    /// <summary>A message may be unreadable for another reason, so compare it with the draft that lacks the value.</summary>
    private bool IsWorse(Draft draft, Draft without)
    {
        var readability = ReadabilityOf(draft.Json, draft.Values);
        return readability != Readability.Complete && readability < json.ReadabilityOf(without.Json);
    }

    private Draft? TryWrite(object message, HashSet<NonPublicValue> allowed)
    {
        try
        {
            return Write(message, allowed);
        }
        catch (Exception)
        {
            // Getters, enumerators and converters may throw anything. The publisher is warned of the member that is left out.
            return null;
        }
    }

    private Draft Write(object message, HashSet<NonPublicValue> allowed)
    {
        using var writer = new MessageWriter(warn: null) { NonPublic = new(allowed) };
        return new(Encoding.UTF8.GetBytes(json.Write(message, writer)), writer.NonPublic);
    }

    private sealed record Draft(byte[] Json, NonPublicValues Values);
}
