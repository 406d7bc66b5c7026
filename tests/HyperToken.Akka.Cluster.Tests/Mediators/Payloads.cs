using System.Text;
using Akka.Actor;
using Akka.Event;
using Akka.Routing;

namespace HyperToken.Clustering.Tests.Mediators;

/// <summary>The kinds of objects that Akka.NET treats differently. Each object carries an id.</summary>
internal static class Payloads
{
    /// <summary>The kinds from this number on cannot be serialized.</summary>
    public const int FirstLocal = 8;

    public const int Count = 11;

    public static object Create(int kind, string id, IActorRef actor) => kind switch
    {
        0 => id,
        1 => Encoding.UTF8.GetBytes(id),
        2 => new Note(id, Attachment: "short"),
        3 => new Note(id, new string('x', 60_000)),
        4 => new Note(id, actor),
        5 => new List<string> { id },
        6 => new Broadcast(id),
        7 => new Quiet(id),
        8 => new Note(id, new Func<int>(() => 1)),
        9 => new Note(id, new MemoryStream()),
        _ => new Note(id, new Unreadable()),
    };

    /// <summary>Returns the id of an object or of its dead letter, or null if it is something else.</summary>
    public static string? IdOf(object? message) => message switch
    {
        null => null,
        string id => id,
        byte[] bytes => Encoding.UTF8.GetString(bytes),
        Note note => note.Id,
        Quiet quiet => quiet.Id,
        List<string> list => list[0],

        // One of Akka.NET's wrappers is internal, and has no interface.
        _ => IdOf(message.GetType().GetProperty(nameof(IWrappedMessage.Message))?.GetValue(message)),
    };

    public static string KindOf(object message) => message switch
    {
        Note { Attachment: string text } => $"a note of {text.Length}",
        Note { Attachment: IActorRef } => "a note with an actor",
        Note note => $"a note with a {note.Attachment.GetType().Name}",
        _ => message.GetType().Name,
    };

    internal sealed record Note(string Id, object Attachment);

    internal sealed record Quiet(string Id) : IDeadLetterSuppression;
}

/// <summary>No serializer can write this, because a getter throws.</summary>
internal sealed class Unreadable
{
    public string Text
    {
        get => field ?? throw new InvalidOperationException("The text is not set.");
        set;
    }
}
