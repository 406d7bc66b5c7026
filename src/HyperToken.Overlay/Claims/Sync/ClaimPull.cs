using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Claims;

/// <summary>The state of one pull: what a keeper has shown that may differ from this peer's claims.</summary>
/// <param name="keeper">The keeper from which this peer pulls.</param>
/// <param name="number">The request number of its comparisons and fetches.</param>
/// <param name="sender">How the keeper's claims count against its address.</param>
/// <param name="firstStep">Whether to compare all keys that this peer should keep, or only those that both should.</param>
internal sealed class ClaimPull(Contact keeper, ulong number, Sender sender, CompareStep firstStep)
{
    public Contact Keeper => keeper;

    public ulong Number => number;

    public Sender Sender => sender;

    public CompareStep FirstStep => firstStep;

    /// <summary>The keeper's response to the greeting, or null until it has come.</summary>
    public KeptClaimsFrame? Greeting { get; set; }

    /// <summary>Everything that the keeper has summarized in its first response, or null until that has come.</summary>
    public Fingerprint? Offered { get; set; }

    /// <summary>The ranges to look into. They are taken depth first, which keeps them few.</summary>
    public Stack<RangeSummary> Ranges { get; } = [];

    public Queue<ListedKey> Listed { get; } = [];

    /// <summary>Those of the listed keys that this peer was just found to lack.</summary>
    public Queue<PeerId> Lacking { get; } = [];

    /// <summary>The requests that the keeper has yet to answer.</summary>
    public int Awaited { get; set; }

    /// <summary>The jobs that this peer's store or validator has yet to finish.</summary>
    public int Jobs { get; set; }

    /// <summary>When the keeper has been silent for too long, if a request is awaited.</summary>
    public Instant Deadline { get; set; }

    /// <summary>The result, unless something worse happens.</summary>
    public PullResult Result { get; private set; } = PullResult.Complete;

    public bool HasWork => Ranges.Count + Listed.Count + Lacking.Count > 0;

    public bool IsBusy => Awaited + Jobs > 0;

    /// <summary>About how many keys remain, at most.</summary>
    public long Remaining => Ranges.Sum(range => range.Fingerprint.Count) + Listed.Count + Lacking.Count + Awaited + Jobs;

    public void Worsen(PullResult result) => Result = result > Result ? result : Result;
}

/// <summary>How a pull has ended, from best to worst.</summary>
internal enum PullResult
{
    /// <summary>This peer has every claim that the keeper has shown, except those that it rejects.</summary>
    Complete,

    /// <summary>Some claims do not fit.</summary>
    LacksRoom,

    /// <summary>A disk or the validator has failed, or the keeper was busy.</summary>
    Failed,

    Silent,
    Unreachable,
}
