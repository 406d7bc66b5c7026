using HyperToken.Rooms.Clients;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// A group of this relay's clients that receive the same messages: the lobby (clients outside rooms), or those clients of a room that get
/// the same kind of updates. Here a <i>member</i> is any client in the group, not necessarily a <c>RoomMember</c>.
/// </summary>
internal sealed class Audience
{
    private readonly List<RelayClient> _members = [];

    public int Count => _members.Count;

    public IReadOnlyList<RelayClient> Members => _members;

    /// <summary>The members that forward <see cref="RoomNews"/> to each other. Null until a member offers to take part.</summary>
    public ForwardingTree? Tree { get; set; }

    public void Add(RelayClient client)
    {
        client.Audience = this;
        client.AudienceIndex = _members.Count;
        _members.Add(client);
    }

    public void Remove(RelayClient client)
    {
        Tree?.Remove(client);

        // Move the last member to the free index.
        var last = _members[^1];
        _members[client.AudienceIndex] = last;
        last.AudienceIndex = client.AudienceIndex;
        _members.RemoveAt(_members.Count - 1);
        client.Audience = null;
    }

    /// <summary>Sends all members notices of joins or departures.</summary>
    public void Send(MessageBatch messages)
    {
        if (messages.Count == 0)
            return;

        foreach (var member in _members)
        {
            if (member.PendingRoomRequest?.TryHoldNotices(messages) != true)
                member.Send(messages);
        }
    }

    /// <summary>Sends a message to all members except some.</summary>
    /// <param name="message">The message.</param>
    /// <param name="urgency">How to treat it if a member is slow.</param>
    /// <param name="except">A member that does not get it, such as its sender.</param>
    /// <param name="directRecipients">The ids of clients that have received it from the sender itself.</param>
    /// <returns>The number of members that have received it from the sender itself.</returns>
    public int Send(ServerMessage message, Urgency urgency, RelayClient? except = null, IReadOnlySet<string>? directRecipients = null)
    {
        var skipped = 0;
        foreach (var member in _members)
        {
            if (member == except)
                continue;

            if (directRecipients is not null && member.UsesJsModule && directRecipients.Contains(member.Id))
                skipped++;
            else
                member.Send(message, urgency);
        }

        return skipped;
    }

    /// <summary>Sends a peer's broadcast, and returns the number of <see cref="Visitors"/> that do not get it.</summary>
    public int SendExceptToVisitors(ServerMessage message)
    {
        var visitors = 0;
        foreach (var member in _members)
        {
            if (member.Traits.IsVisitor)
                visitors++;
            else
                member.Send(message, Urgency.Broadcast);
        }

        return visitors;
    }
}

/// <summary>How to treat a message if its receiver is too slow.</summary>
internal enum Urgency
{
    /// <summary>A broadcast. The oldest ones are dropped if too many are waiting.</summary>
    Broadcast = 0,

    /// <summary>A direct message, or a notice on which later messages depend. It is delivered, or the connection ends.</summary>
    Certain = 1,
}
