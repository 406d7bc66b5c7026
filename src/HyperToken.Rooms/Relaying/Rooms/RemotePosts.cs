using HyperToken.Overlay.Relaying;
using HyperToken.Rooms.Wire;

namespace HyperToken.Rooms.Relaying;

/// <summary>Passes the broadcasts of other relays' clients to their rooms.</summary>
internal sealed class RemotePosts(RelaySettings settings, RoomList rooms, RelayCounters counters)
{
    public void Receive(RoomBroadcast broadcast, RemoteRelay relay, RemoteClient? sender, Instant now)
    {
        if (rooms.Find(broadcast.Room) is not { } room)
            return;

        var isFromMember = broadcast.Author.Length > 0;
        var bytes = broadcast.Message.Memory;
        var usesJsModule = isFromMember || sender?.ModuleVersion > 0;
        if (RemoteMessageReader.TryRead(broadcast.Client, bytes, relay.Id, settings.MaxUnpackedBytes, usesJsModule) is not { } read)
        {
            counters.Refused++;
            return;
        }

        var message = read.From(broadcast.Client);
        if (!isFromMember)
            counters.Direct += room.DeliverToAll(message, Urgency.Broadcast, directRecipients: read.DirectPeerIds);
        else if (broadcast is { Place: not null, Post: not null })
            room.History.Add(RoomPost.Of(broadcast, message, read.DirectPeerIds), mayWait: true, now);
        else
            room.Deliver(broadcast.Author, broadcast.User, message, read.DirectPeerIds);

        rooms.AdvanceRoom(room, now);
    }
}
