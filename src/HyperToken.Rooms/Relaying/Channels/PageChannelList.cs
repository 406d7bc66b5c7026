using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Relaying;

namespace HyperToken.Rooms.Relaying;

/// <summary>The channels of a relay's pages. The relay joins each for its first page, and leaves it after its last.</summary>
internal sealed class PageChannelList(PeerId self, RelaySettings settings, Func<ulong> secrets, RelayCounters counters)
{
    private readonly Dictionary<string, PageChannel> _byName = [];
    private readonly Dictionary<ulong, PageChannel> _bySeat = [];
    private readonly HashSet<PageChannel> _unused = [];
    private readonly HashSet<PageChannel> _holdingBack = [];
    private ulong? _lastNumber;

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline => _unused.Count > 0 ? Instant.Zero : Instant.EarliestOf(_holdingBack, static each => each.NextDeadline);

    public PageChannel? Find(string name) => _byName.GetValueOrDefault(name);

    public PageChannel? Find(ulong seat) => _bySeat.GetValueOrDefault(seat);

    /// <summary>Numbers a seat or a call. The start is random, so that reports from before a crash match nothing.</summary>
    public ulong NextNumber()
    {
        _lastNumber = (_lastNumber ?? secrets()) + 1;
        return _lastNumber.Value;
    }

    /// <summary>Adds a page to a channel, and joins that if it is the first.</summary>
    public PageMembership Add(RelayClient client, string name, RelayTurn turn)
    {
        var membership = new PageMembership(client, Find(name) ?? Open(name, turn));
        membership.Channel.Pages.Add(membership);
        client.Channels!.ByName.Add(name, membership);
        return membership;
    }

    public void Remove(PageMembership membership)
    {
        membership.Client.Channels!.ByName.Remove(membership.Channel.Name);
        membership.Channel.Pages.Remove(membership);
        LeaveIfUnused(membership.Channel);
    }

    /// <summary>Removes a page whose connection has ended. If it returns, it joins again, and so passes the access check again.</summary>
    public void RemoveFromAll(RelayClient client)
    {
        foreach (var membership in client.Channels?.ByName.Values.ToArray() ?? [])
            Remove(membership);
    }

    public void LeaveIfUnused(PageChannel channel)
    {
        if (channel.IsUnused)
            _unused.Add(channel);
    }

    /// <summary>Removes a channel with all its pages.</summary>
    public void Close(PageChannel channel, RelayTurn turn)
    {
        foreach (var membership in channel.Pages)
            membership.Client.Channels!.ByName.Remove(channel.Name);

        _byName.Remove(channel.Name);
        _bySeat.Remove(channel.Seat);
        _holdingBack.Remove(channel);
        turn.Output.Channels.Leave(channel.Seat);
    }

    public void Receive(PageChannel channel, EnvelopeBody body, Instant now)
    {
        channel.Receive(body, now);
        if (channel.NextDeadline == Instant.Never)
            _holdingBack.Remove(channel);
        else
            _holdingBack.Add(channel);
    }

    public void Advance(RelayTurn turn)
    {
        // Another page may have joined meanwhile.
        foreach (var channel in _unused)
        {
            if (channel.IsUnused)
                Close(channel, turn);
        }

        _unused.Clear();
        foreach (var channel in _holdingBack)
            channel.Advance(turn.Now);

        _holdingBack.RemoveWhere(static channel => channel.NextDeadline == Instant.Never);
    }

    private PageChannel Open(string name, RelayTurn turn)
    {
        var channel = new PageChannel(name, NextNumber(), self, settings, counters);
        _byName.Add(name, channel);
        _bySeat.Add(channel.Seat, channel);
        turn.Output.Channels.Join(channel.Seat, name);
        return channel;
    }
}
