using Google.Protobuf;
using HyperToken.Overlay.Clients;
using HyperToken.Rooms.Clients;
using HyperToken.Rooms.Wire;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// A <i>post</i>: one message with numbered broadcasts of a member, which relays order and retain for replay. It has a position in the
/// stream of the relay that accepted it.
/// </summary>
internal sealed class RoomPost
{
    /// <summary>The approximate memory of a post, apart from its message.</summary>
    public const int Overhead = 512;

    private readonly int _messageLength;
    private ReadOnlyMemory<byte> _newsItem;
    private ServerMessage? _replayMessage;

    /// <param name="author">The id of the member.</param>
    /// <param name="user">Its user, or empty.</param>
    /// <param name="place">The position in the relay's stream.</param>
    /// <param name="numbers">The position among the author's posts.</param>
    /// <param name="message">The message in JSON, with its sender's address. Empty if it is no longer kept.</param>
    public RoomPost(string author, string user, Place place, PostNumbers numbers, ReadOnlySpan<byte> message)
    {
        Author = author;
        User = user;
        Place = place;
        Numbers = numbers;
        _messageLength = message.Length;
        _newsItem = message.IsEmpty ? default : RoomNotices.BroadcastItem(author, user, numbers, message);
    }

    public string Author { get; }

    public string User { get; }

    public Place Place { get; }

    public PostNumbers Numbers { get; }

    /// <summary>The addresses of clients that received the post directly from its author.</summary>
    public IReadOnlySet<string>? DirectRecipients { get; set; }

    /// <summary>The history that retains the post.</summary>
    public RoomHistory? History { get; set; }

    public ReadOnlyMemory<byte> NewsItem =>
        _newsItem.IsEmpty ? _newsItem = RoomNotices.BroadcastItem(Author, User, Numbers, message: default) : _newsItem;

    /// <summary>The message, as a slice of <see cref="NewsItem"/>, whose last field it is. Empty if it is no longer kept.</summary>
    public ReadOnlyMemory<byte> Message => _messageLength == 0 ? default : _newsItem[^(_messageLength + 1)..^1];

    public int MemoryBytes => _messageLength + Overhead;

    /// <summary>The post as a separate news message. It is cached, because thousands of members may reconnect at once.</summary>
    public ServerMessage ReplayMessage => _replayMessage ??= RoomNotices.BeginNews([NewsItem]).ToMessage();

    /// <summary>Converts a post from another relay. The message is null if that relay has evicted it.</summary>
    public static RoomPost Of(RoomBroadcast sent, ServerMessage? message, IReadOnlySet<string>? direct) =>
        new(sent.Author, sent.User, sent.Place, sent.Post, message is null ? default : message.In(MessageFormat.Json).Span)
        {
            DirectRecipients = direct,
        };

    /// <summary>Whether a member with these positions has not been given the post.</summary>
    public bool IsAfter(IReadOnlyDictionary<ulong, ulong> positions) => Place.Position > positions.GetValueOrDefault(Place.Stream);

    /// <summary>Returns the post for another relay's history.</summary>
    public RoomBroadcast ToSnapshot(string room) => new()
    {
        Room = room,
        Author = Author,
        User = User,
        Place = Place,
        Post = Numbers,
        Message = UnsafeByteOperations.UnsafeWrap(Message),
    };
}
