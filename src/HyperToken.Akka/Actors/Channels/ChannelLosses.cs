using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Peer;
using HyperToken.Peers;

namespace HyperToken.Actors;

/// <summary>Logs the losses in a peer's channels, and turns them into events for their readers.</summary>
internal sealed class ChannelLosses(ChannelSetup setup)
{
    /// <summary>Returns null if the signal reports no loss.</summary>
    public IPeerEvent? EventOf(PeerSignal signal, ChannelHost channel)
    {
        switch (signal)
        {
            case BroadcastsLost lost:
                Warn($"has missed {lost.Count} of the broadcasts of {lost.Origin?.ShortId ?? "an unknown peer"}", channel);
                return new MessagesMissed(lost.Origin, lost.First, lost.Last, lost.Count);
            case AbsenceNoticed absence when absence.MayHaveCostMessages(setup.Self):
                Warn("may have missed broadcasts", channel);
                var origin = setup.Clock.TimeOrigin;
                return new MessagesPossiblyMissed((absence.Since ?? channel.Scope!.BeganAt).ToDate(origin), absence.Until.ToDate(origin));
            default:
                return null;
        }
    }

    private void Warn(string loss, ChannelHost channel) =>
        setup.Runtime.LimitLog.WarnOf(
            nameof(ChannelLosses),
            $"Peer {setup.Self.Id.ShortId} was too slow, asleep or cut off, and {loss} in the channel "
            + $"'{channel.Name.ReplaceLineEndings(" ")}'. Ask another member for the state.");
}
