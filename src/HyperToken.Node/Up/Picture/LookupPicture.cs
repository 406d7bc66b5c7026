using HyperToken.Node.Up.Commands;
using HyperToken.Operations;

namespace HyperToken.Node.Up;

/// <summary>The queries of one lookup. Peers are named by the first 16 digits of their ids.</summary>
internal sealed record LookupPicture(string From, string Target, bool IsFound, IReadOnlyList<LookupPicture.Query> Queries)
{
    public static LookupPicture Of(UpPeer from, PeerLookup lookup)
    {
        var steps = lookup.Result.Steps ?? [];
        var queries = steps.Select(step => new Query(
            TraceView.IdOf(step.Contact.Prefix),
            (step.AskedAt - steps[0].AskedAt).TotalMilliseconds,
            (step.AnsweredAt - steps[0].AskedAt)?.TotalMilliseconds));
        return new LookupPicture(TraceView.IdOf(from.Id.Prefix), TraceView.IdOf(lookup.Result.Target.Prefix), lookup.Found, [.. queries]);
    }

    internal sealed record Query(string Id, double AskedMs, double? AnsweredMs);
}
