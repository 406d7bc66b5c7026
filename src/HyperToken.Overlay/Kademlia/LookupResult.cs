using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Kademlia;

/// <summary>The result of a lookup.</summary>
/// <param name="Target">The id that was searched for.</param>
/// <param name="Closest">The closest contacts that answered, closest first. There are at most as many as requested, normally k.</param>
/// <param name="Queries">The number of queries sent.</param>
/// <param name="Rounds">
/// The longest chain of responses that led to one of the closest contacts. It is 0 only if no contact answered.
/// </param>
/// <param name="Failures">The number of contacts that refused the connection or never answered.</param>
/// <param name="Exhausted">Whether the lookup stopped before it was complete, because of its query limit or a crash.</param>
public sealed record LookupResult(
    PeerId Target, IReadOnlyList<Contact> Closest, int Queries, int Rounds, int Failures, bool Exhausted)
{
    /// <summary>Whether a peer with exactly the target id answered.</summary>
    public bool Found => Closest.Count > 0 && Closest[0].Id == Target;

    /// <summary>The empty result of a lookup that crashed.</summary>
    public static LookupResult Crashed(PeerId target) => new(target, Closest: [], Queries: 0, Rounds: 0, Failures: 0, Exhausted: true);

    /// <summary>The number of queries that were retried after a time-out.</summary>
    internal int RetriedQueries { get; init; }

    /// <summary>Whether a contact answered after its query had timed out.</summary>
    internal bool HasLateAnswers { get; init; }

    /// <summary>
    /// The queried contacts that failed or are late. They are listed only if a caller waits for the lookup, and it found too few others.
    /// </summary>
    internal IReadOnlyList<Contact> Unanswered { get; init; } = [];

    /// <summary>The queries in the order of sending; null unless an application has asked for the lookup.</summary>
    internal IReadOnlyList<LookupStep>? Steps { get; init; }
}
