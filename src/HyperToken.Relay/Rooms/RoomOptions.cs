using System.Text.Json;
using Akka.Actor;

namespace HyperToken.Relay.Rooms;

/// <summary>How server code takes part in a room.</summary>
public sealed record RoomOptions
{
    /// <summary>
    /// Whether the name is case-sensitive and of any length, like a page's <c>exactRoom</c>. Otherwise it is a code, like a page's
    /// <c>room</c>. The same text names different rooms in the two cases, so choose as the pages do.
    /// </summary>
    public bool IsExact { get; init; }

    /// <summary>This member's profile, as pages get it with <c>joined</c>: at most 16,384 characters of JSON.</summary>
    public object? Me { get; init; }

    /// <summary>
    /// The user id that pages see, at most 256 characters. Choose an id that no real user has, so that pages can trust it.
    /// </summary>
    public string? User { get; init; }

    /// <summary>Whether this member receives the member list. Otherwise it knows only the member count.</summary>
    public bool HasMemberList { get; init; } = true;

    /// <summary>
    /// For how long the room's state outlives its last member; by default, not at all. The longest time that any member has requested
    /// applies.
    /// </summary>
    public TimeSpan KeepState { get; init; }

    /// <summary>Handles the events, one at a time. An exception is logged, and handling continues with the next event.</summary>
    public Func<RoomEvent, Task>? Handler { get; init; }

    /// <summary>
    /// Answers the pages' <c>request</c> calls by type: <c>Answers = { ["bid"] = async request => … }</c>. The calls take turns with
    /// the <see cref="Handler"/>, one at a time. The message of a <see cref="RequestException"/> reaches the page. Any other exception is
    /// logged, and the page only learns that its request has failed.
    /// </summary>
    public IDictionary<string, Func<PageRequest, Task<object?>>> Answers { get; init; } =
        new Dictionary<string, Func<PageRequest, Task<object?>>>();

    /// <summary>An actor that receives the events.</summary>
    public IActorRef? Receiver { get; init; }

    /// <summary>Converts payloads, values and <see cref="Me"/>. By default, the names of properties are in camel case.</summary>
    public JsonSerializerOptions Json { get; init; } = JsonSerializerOptions.Web;
}
