using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;

namespace HyperToken.Overlay.Claims;

/// <summary>Checks the claims that reach a peer: first their signatures, and then with the application's validator.</summary>
internal sealed class ClaimChecks(PeerCounters counters)
{
    /// <summary>The maximum number of callers that wait for the validator.</summary>
    public const int MaxWaiting = 8192;

    private const int MaxCachedKeys = 64;

    private readonly Dictionary<PeerId, PublicKey> _keys = [];
    private readonly Dictionary<ClaimTag, List<Action<MessageVerdict?, Turn>>> _waiting = [];
    private int _waitingCount;

    public bool HasValidator { get; init; }

    /// <summary>Whether a claim's author has signed it, and for a certain key if one is given. Honest peers send no other.</summary>
    public bool IsGenuine(Claim claim, PeerId? key = null)
    {
        if (claim.Key == (key ?? claim.Key) && claim.Verify(IsSigned))
            return true;

        counters.ClaimsRejected++;
        return false;
    }

    /// <summary>Gets the verdict on a genuine claim, or null if the validator has given none. It may come before this returns.</summary>
    public void Judge(Claim claim, Action<MessageVerdict?, Turn> then, Turn turn)
    {
        if (!HasValidator || _waitingCount >= MaxWaiting)
        {
            then(HasValidator ? null : MessageVerdict.Accept, turn);
            return;
        }

        _waitingCount++;
        if (_waiting.TryGetValue(claim.Tag, out var callers))
        {
            callers.Add(then);
            return;
        }

        _waiting.Add(claim.Tag, [then]);
        turn.Signal(new ClaimToJudge(claim));
    }

    /// <summary>Gets those of some genuine claims that the validator accepts, or null unless it has judged all.</summary>
    public void Filter(Claim[] claims, Action<Claim[]?, Turn> then, Turn turn)
    {
        if (claims is not [var first, .. var rest] || !HasValidator)
        {
            then(claims, turn);
            return;
        }

        Judge(first, OnVerdict, turn);

        void OnVerdict(MessageVerdict? verdict, Turn later)
        {
            if (verdict?.Kind == VerdictKind.Accept)
                Filter(rest, (accepted, last) => then(accepted is null ? null : [first, .. accepted], last), later);
            else if (verdict?.IsRefusal == true)
                Filter(rest, then, later);
            else
                then(null, later);
        }
    }

    public void OnJudged(ClaimJudged judged, Turn turn)
    {
        if (!_waiting.Remove(judged.Claim.Tag, out var callers))
            return;

        _waitingCount -= callers.Count;
        if (judged.Verdict?.Kind != VerdictKind.Accept)
            counters.ClaimsNotAccepted++;

        foreach (var then in callers)
            then(judged.Verdict?.IsFinal == true ? judged.Verdict : null, turn);
    }

    private bool IsSigned(Claim claim) => KeyOf(claim)?.Verify(claim.SignedBytes(), claim.Signature.Span) == true;

    private PublicKey? KeyOf(Claim claim)
    {
        if (_keys.TryGetValue(claim.Author, out var known))
            return known;
        if (!claim.PublicKey.Span.StartsWith(KeyPair.PublicKeyStart)
            || PublicKey.TryRead(claim.PublicKey.Span[KeyPair.PublicKeyStart.Length..]) is not { } key)
            return null;

        if (_keys.Count == MaxCachedKeys)
            _keys.Clear();

        return _keys[claim.Author] = key;
    }
}

/// <summary>Asks the host to call the application's validator for claims, and to answer with <see cref="ClaimJudged"/>.</summary>
internal sealed record ClaimToJudge(Claim Claim) : PeerSignal;

/// <summary>Brings the verdict, or null if the validator has given none in time.</summary>
internal sealed record ClaimJudged(Claim Claim, MessageVerdict? Verdict) : PeerSignal;
