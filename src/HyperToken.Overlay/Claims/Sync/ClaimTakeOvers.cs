using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Claims;

/// <summary>The other side of a <see cref="ClaimHandOver"/>: pulls from a draining keeper, and tells it how that has gone.</summary>
internal sealed class ClaimTakeOvers(ClaimFetcher fetcher)
{
    private const int MaxKeepers = KeeperRange.MaxPeers;

    /// <summary>After this many failed pulls, the draining keeper had better turn to another one.</summary>
    private const int MaxPulls = 3;

    private readonly Dictionary<PeerId, TakeOver> _latest = [];

    public ClaimOutcome Ask(Contact from, ulong request, Turn turn)
    {
        if (_latest.GetValueOrDefault(from.Id) is not { } takeOver || (takeOver.Request, takeOver.Sequence) != (request, from.Sequence))
        {
            if (_latest.Count >= MaxKeepers)
                _latest.Clear();

            _latest[from.Id] = takeOver = new TakeOver(request, from.Sequence);
        }
        else if (fetcher.IsPullingFrom(from.Id))
        {
            return ClaimOutcome.Busy;
        }

        if (takeOver.Result == PullResult.Complete)
            return ClaimOutcome.Kept;
        if (takeOver.Result == PullResult.LacksRoom || takeOver.Pulls++ >= MaxPulls)
            return ClaimOutcome.Full;

        fetcher.Start(from, CompareStep.All, turn);
        return ClaimOutcome.Busy;
    }

    public void OnPullEnded(ClaimPull pull)
    {
        if (pull.FirstStep == CompareStep.All || pull.Result != PullResult.Complete)
            _latest.GetValueOrDefault(pull.Keeper.Id)?.Result = pull.Result;
    }

    /// <summary>One round of a hand-over, by a keeper whose contact has this sequence number.</summary>
    private sealed record TakeOver(ulong Request, ulong Sequence)
    {
        public PullResult? Result { get; set; }

        public int Pulls { get; set; }
    }
}
