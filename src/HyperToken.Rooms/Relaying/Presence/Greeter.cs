using HyperToken.Rooms.Clients;

namespace HyperToken.Rooms.Relaying;

/// <summary>Sends each new client a welcome with its id and the addresses of other relays, and then the list of other clients.</summary>
internal sealed class Greeter(
    ClientList own,
    RemoteClientList remote,
    RemoteRelayList relays,
    RoomList rooms,
    JsModuleRequests jsModule,
    Func<ulong> secrets)
{
    /// <summary>How many other relays a welcome names. A client needs one that works, and welcomes should stay short.</summary>
    private const int RelaysInWelcome = 5;

    private static readonly TimeSpan RelayUpdateInterval = TimeSpan.FromSeconds(1);

    private (long Version, Instant NotBefore) _relayUpdate;

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline => HasJustMetRelay ? Instant.Zero : RelayUpdateAt;

    private bool HasJustMetRelay => relays.Count > 0 && !jsModule.HasMetRelays;

    private Instant RelayUpdateAt => _relayUpdate.Version == relays.AddressesVersion ? Instant.Never : _relayUpdate.NotBefore;

    /// <summary>
    /// Notifies clients when the list of relays changes. A rolling update may replace every relay that their welcome named.
    /// </summary>
    public void Advance(Instant now)
    {
        if (HasJustMetRelay)
            LowerLimit();
        if (now < RelayUpdateAt)
            return;

        _relayUpdate = (relays.AddressesVersion, now + RelayUpdateInterval);
        if (OtherRelays() is not [_, ..] addresses)
            return;

        var notice = ServerNotices.Relays(addresses);
        foreach (var client in own.All.Where(each => each.ModuleVersion >= ServerNotices.FirstVersionWithRelayUpdates))
            client.Send(notice, Urgency.Certain);
    }

    /// <summary>Welcomes clients that are not in the <see cref="ClientList"/> yet.</summary>
    public void Welcome(IReadOnlyList<RelayClient> newcomers, Instant now)
    {
        var count = own.Count + remote.Count;
        foreach (var client in newcomers)
            SendWelcome(ServerNotices.Welcome(client.Id, ++count, OtherRelays()), client, now);
    }

    /// <summary>Welcomes a client that has resumed its session, and sends it the other clients and its room.</summary>
    public void WelcomeBack(RelayClient client, Instant now)
    {
        var count = own.Count + remote.Count;
        SendWelcome(ServerNotices.Welcome(client.Id, count, OtherRelays(), isResumed: true), client, now);
        if (client.IsInLobby)
            SendClientList([client]);

        // Only a plain client is told its room. A RoomMember requests the room again itself, to report which posts it has received.
        if (client is not { Room: { } room, Member: null })
            return;

        rooms.Find(room)!.SendClientList(client);
        client.Send(ServerNotices.RoomJoined(room), Urgency.Certain);
    }

    /// <summary>Sends the list of the other clients to clients that have come into the lobby (outside rooms).</summary>
    public void SendClientList(IEnumerable<RelayClient> newcomers)
    {
        MessageBatch? remotes = null;
        foreach (var client in newcomers)
        {
            remotes ??= new MessageBatch(remote.Announced.Select(other => other.JoinedNotice));
            own.SendRosterTo(client);
            if (remotes.Count > 0)
                client.Send(remotes);
        }
    }

    private void LowerLimit()
    {
        jsModule.HasMetRelays = true;
        var notice = ServerNotices.MessageLimit(jsModule.MaxBytes);
        foreach (var client in own.All.Where(each => each.Key is not null))
            client.Send(notice, Urgency.Certain);
    }

    /// <summary>A visitor's broadcasts are valid, so it learns here, and not from an error, that they reach no peer.</summary>
    private void SendWelcome(ServerMessage welcome, RelayClient client, Instant now)
    {
        if (client is { Traits.IsVisitor: true, Traits.StartsInLobby: true })
            welcome = ServerNotices.WithNote(welcome, Visitors.Rule);

        client.Send(jsModule.ExtendWelcome(welcome, client, now), Urgency.Certain);
    }

    /// <summary>
    /// Some of the addresses at which clients can connect to other relays. Each list begins at random, so that the clients of a relay
    /// that dies do not all move to the same one.
    /// </summary>
    private IReadOnlyList<string> OtherRelays()
    {
        var addresses = relays.Addresses.ToArray();
        if (addresses.Length <= 1)
            return addresses;

        var first = (int)(secrets() % (ulong)addresses.Length);
        return [.. addresses.Concat(addresses).Skip(first).Take(Math.Min(addresses.Length, RelaysInWelcome))];
    }
}
