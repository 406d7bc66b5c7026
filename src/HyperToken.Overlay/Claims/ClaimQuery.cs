using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;

namespace HyperToken.Overlay.Claims;

/// <summary>A running request of the application: the keepers of a key are asked to keep a claim, or which claims they keep.</summary>
/// <param name="number">The number by which the application knows the request.</param>
/// <param name="key">The key.</param>
/// <param name="claim">The claim to keep, or null if the keepers are only asked.</param>
/// <param name="deadline">The time at which the request ends with what it has.</param>
internal sealed class ClaimQuery(uint number, PeerId key, Claim? claim, Instant deadline)
{
    /// <summary>The maximum number of answers. Peers can send some without being asked.</summary>
    private const int MaxAnswers = 2 * KeeperRegion.MaxPeers;

    /// <summary>The keepers that have not answered.</summary>
    private readonly HashSet<PeerId> _awaited = [];
    private readonly List<Claim> _claims = claim is null ? [] : [claim];
    private readonly Dictionary<PeerId, (ClaimOutcome Outcome, IReadOnlyList<Claim> Claims)> _answers = [];

    /// <summary>The peers whose answers count, or null while the lookup is running.</summary>
    private PeerId[]? _keepers;

    private TimeSpan _overdue;

    public uint Number { get; } = number;

    public PeerId Key { get; } = key;

    public Claim? Claim { get; } = claim;

    /// <summary>The number of peers that the current lookup looks for.</summary>
    public int Width { get; set; } = ClaimResult.MaxKeepers;

    public Instant Deadline { get; set; } = deadline;

    /// <summary>The radius of the region in which everybody is asked, as estimated when the request began.</summary>
    public ulong? Radius { get; set; }

    /// <summary>The number of peers that were asked in lookups. The keepers are among them.</summary>
    public int Contacts { get; set; }

    /// <summary>Whether the keepers are not found yet, or answers of them are missing.</summary>
    public bool IsWaiting => _keepers is null || _awaited.Count > 0;

    /// <summary>Whether a search need not wait for the last keepers. An author wants to know of all of them.</summary>
    public bool HasEnoughAnswers => Claim is null && _keepers is not null && LookupPace.AreEnough(_keepers.Count(_answers.ContainsKey), _keepers.Length);

    public ClaimResult Result
    {
        get
        {
            // A lookup that takes too long leaves it open who the keepers are.
            var answers = (_keepers ?? [.. _answers.Keys]).Where(_answers.ContainsKey).Select(keeper => _answers[keeper]).ToList();
            var keepers = answers.Count(answer => answer.Claims.Any(IsWanted));
            var counted = Math.Min(keepers, ClaimResult.MaxKeepers);
            var refusals = answers.Where(answer => answer.Outcome != ClaimOutcome.Kept).CountBy(answer => answer.Outcome).ToList();
            return new ClaimResult(Key, _claims, counted, counted + answers.Count - keepers)
            {
                Contacts = Contacts,
                Overdue = _overdue,
                Refusal = Claim is not null && refusals.Count > 0 ? refusals.MaxBy(reason => reason.Value).Key : null,
            };
        }
    }

    /// <summary>Sets the keepers when the lookup has found them. The answers of others do not count, but their claims do.</summary>
    public void Await(IEnumerable<PeerId> keepers)
    {
        _keepers = [.. keepers];
        _awaited.UnionWith(_keepers.Where(keeper => !_answers.ContainsKey(keeper)));
    }

    /// <summary>Whether a keeper has not answered yet.</summary>
    public bool Awaits(in PeerId keeper) => _awaited.Contains(keeper);

    /// <summary>Records that a keeper cannot be reached.</summary>
    public void Failed(in PeerId keeper) => _awaited.Remove(keeper);

    /// <summary>Processes a keeper's answer. Returns false if a claim is forged, which is the keeper's fault.</summary>
    /// <param name="from">The keeper.</param>
    /// <param name="outcome">What became of the claim to keep.</param>
    /// <param name="kept">The claims that the keeper has.</param>
    /// <param name="date">The current date.</param>
    public bool Answered(in PeerId from, ClaimOutcome outcome, IReadOnlyList<Claim> kept, DateTimeOffset date)
    {
        _awaited.Remove(from);
        _overdue = kept.Select(claim => date - claim.Until).Append(_overdue).Max();
        var current = kept.Where(claim => claim.Until > date).ToList();
        foreach (var other in current)
        {
            if (other.Key != Key)
                return false;

            // Two claims prove the contradiction, so nobody has to verify a third. If keepers know different ends, the latest counts.
            var same = _claims.FindIndex(other.SaysTheSameAs);
            if (same < 0 ? _claims.Count == 2 : _claims[same] == Claim || _claims[same].UntilSeconds >= other.UntilSeconds)
                continue;
            if (!other.Verify())
                return false;

            if (same < 0)
                _claims.Add(other);
            else
                _claims[same] = other;
        }

        _answers.Add(from, (outcome, current));
        return true;
    }

    /// <summary>Whether an answer is expected: a keeper's first one, or that of a peer that the lookup may still find to be one.</summary>
    public bool Expects(in PeerId from) => !_answers.ContainsKey(from) && (_keepers is null ? _answers.Count < MaxAnswers : Awaits(from));

    /// <summary>
    /// Whether a keeper has the claim that was made or found, and until its end. Otherwise a single keeper could pretend that all of them
    /// keep a claim for longer than they do.
    /// </summary>
    private bool IsWanted(Claim kept) =>
        (Claim is null ? _claims : [Claim]).Exists(wanted => kept.SaysTheSameAs(wanted) && kept.UntilSeconds >= wanted.UntilSeconds);
}

/// <summary>What the keepers of a key say.</summary>
/// <param name="Key">The key.</param>
/// <param name="Claims">No claim, one, or two that contradict each other. After a claim was made, it is the first.</param>
/// <param name="Keepers">
/// The number of peers that keep the claim until its end, or one of them if there are two. There may be more than
/// <see cref="MaxKeepers"/>, but no more are counted.
/// </param>
/// <param name="Answers"><paramref name="Keepers"/> and the number of peers that have answered that they do not keep it.</param>
public sealed record ClaimResult(PeerId Key, IReadOnlyList<Claim> Claims, int Keepers, int Answers)
{
    /// <summary>The number of peers that are enough to keep the claims of a key. All networks that have as many peers have as many keepers.</summary>
    public const int MaxKeepers = 20;

    /// <summary>Why peers did not keep the claim that was made: the most frequent reason, or null if nobody has refused it.</summary>
    public ClaimOutcome? Refusal { get; init; }

    /// <summary>The number of peers that were asked, most of them only for others.</summary>
    internal int Contacts { get; init; }

    /// <summary>How long ago a claim has ended that a keeper still has. This peer's clock is ahead of the keeper's by at least as much.</summary>
    internal TimeSpan Overdue { get; init; }

    /// <summary>Whether two claims contradict each other.</summary>
    public bool IsConflict => Claims.Count > 1;
}
