using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Claims;

/// <summary>The other side of a <see cref="ClaimHandOver"/>: pulls from a draining keeper, and tells it how that has gone.</summary>
internal sealed class ClaimTakeOvers(ClaimFetcher fetcher)
{
    private const int MaxKeepers = KeeperRange.MaxPeers;

    private readonly Dictionary<PeerId, (ulong Request, ulong Sequence, PullResult? Result)> _latest = [];

    public ClaimOutcome Ask(Contact from, ulong request, Turn turn)
    {
        if (!_latest.TryGetValue(from.Id, out var latest) || (latest.Request, latest.Sequence) != (request, from.Sequence))
        {
            if (_latest.Count >= MaxKeepers)
                _latest.Clear();
        }
        else if (fetcher.IsPullingFrom(from.Id))
        {
            return ClaimOutcome.Busy;
        }
        else if (latest.Result is PullResult.Complete or PullResult.LacksRoom)
        {
            return latest.Result == PullResult.Complete ? ClaimOutcome.Kept : ClaimOutcome.Full;
        }

        _latest[from.Id] = (request, from.Sequence, null);
        fetcher.Start(from, CompareStep.All, turn);
        return ClaimOutcome.Busy;
    }

    public void OnPullEnded(ClaimPull pull)
    {
        if (_latest.TryGetValue(pull.Keeper.Id, out var latest)
            && (pull.FirstStep == CompareStep.All || pull.Result != PullResult.Complete))
            _latest[pull.Keeper.Id] = latest with { Result = pull.Result };
    }
}
