using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Reachability;

/// <summary>
/// Answers the neighbours that ask whether this peer can dial them. It limits how often, and <see cref="DialBackPolicy"/> limits where to.
/// </summary>
internal sealed class Witness(bool isEnabled, PeerCounters counters) : IPeerFeature
{
    private const int MaxRunning = 64;

    private readonly HashSet<PeerId> _askers = [];
    private TokenBucket _budget = new(burst: MaxRunning, interval: TimeSpan.FromMilliseconds(100));

    public Instant NextDeadline => Instant.Never;

    public void Advance(Turn turn)
    {
    }

    public bool OnFrame(Contact from, Frame frame, Turn turn)
    {
        var request = (DialBackFrame)frame;
        if (isEnabled && _askers.Count < MaxRunning && !_askers.Contains(from.Id) && _budget.TryTake(turn.Now))
        {
            _askers.Add(from.Id);
            turn.Signal(new DialBackWanted(from, request));
        }
        else
        {
            Answer(from, request, DialBackOutcome.Declined, turn);
        }

        return true;
    }

    public void OnSignal(PeerSignal signal, Turn turn)
    {
        if (signal is DialBackEnded { Wanted: var wanted } ended && _askers.Remove(wanted.Asker.Id))
            Answer(wanted.Asker, wanted.Request, ended.Outcome, turn);
    }

    private void Answer(Contact asker, DialBackFrame request, DialBackOutcome outcome, Turn turn)
    {
        counters.DialBacksDeclined += outcome == DialBackOutcome.Declined ? 1 : 0;

        // Without a link, the answer itself would dial the asker.
        if (turn.Neighbours.HasLink(asker.Id))
            turn.Send(asker, new DialBackResultFrame(request.Request, outcome));
    }
}
