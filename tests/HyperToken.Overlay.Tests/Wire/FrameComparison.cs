using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Records;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Wire;

/// <summary>Compares the content of two frames, because contacts and envelopes have no value equality.</summary>
internal static class FrameComparison
{
    public static string Describe(Frame frame) => frame switch
    {
        HelloFrame hello => $"hello {Describe(hello.Contact)} {hello.SeenAt}",
        FindNodeReplyFrame reply => $"reply {reply.Request} {string.Join(", ", reply.Contacts.Select(Describe))}",
        BroadcastFrame broadcast => $"{broadcast.Header} {Convert.ToHexString(broadcast.Envelope.Bytes.Span)}",
        RouteFrame route => $"route {route.Id} {route.Target} {route.TimeToLive} {Convert.ToHexString(route.Envelope.Bytes.Span)}",
        DigestFrame digest => $"digest {digest.WantsReply} {digest.HasMore} {Describe(digest.Streams)}",
        FetchFrame fetch => $"fetch {Describe(fetch.Streams)}",
        StoreFrame store => $"store {store.Request} {Describe(store.Record)}",
        FindRecordReplyFrame reply =>
            $"record {reply.Request} {(reply.Record is null ? "none" : Describe(reply.Record))} "
            + $"{string.Join(", ", reply.Closest.Select(Describe))}",
        KeepClaimFrame keep => $"keep {keep.Request} {Describe(keep.Claim)}",
        KeptClaimsFrame kept => $"kept {kept.Request} {kept.Outcome} {kept.State} {string.Join(", ", kept.Claims.Select(Describe))}",
        ClaimDigestFrame digest => $"claims {string.Join(", ", digest.Keys)}",
        CompareClaimsFrame compare => $"compare {compare.Request} {compare.Step} {string.Join(", ", compare.Ranges)}",
        ClaimRangesFrame ranges => $"ranges {ranges.Request} {string.Join(", ", ranges.Summaries)} {string.Join(", ", ranges.Keys)}",
        RegisteredFrame registered =>
            $"{registered with { Others = [] }} "
            + string.Join(", ", registered.Others.Select(each => $"{Describe(each.Contact)} {each.PrimaryLeaves} {each.StandbyLeaves}")),
        DialBackResultFrame result => $"dialled {result.Request} {result.Outcome} {string.Join(", ", result.SiteMates.Select(Describe))}",
        ChannelFrame channel => $"channel {channel.Channel} {Describe(channel.Content)}",
        VisitFrame visit => $"visit {string.Join(", ", visit.Participants.Select(Describe))} {visit.Purpose} {visit.Lifetime} "
            + $"{Describe(visit.Filter)} {string.Join(", ", visit.Path)} {visit.IsCopy}",
        VisitReplyFrame reply =>
            $"visited {string.Join(", ", reply.Participants.Select(Describe))} {string.Join(", ", reply.Path)} {reply.FurtherReplies}",
        GreetingFrame greeting => $"greeting {Describe(greeting.Filter)} {greeting.IsReunion}",
        GreetingReplyFrame reply => $"greeted {string.Join(", ", reply.Participants.Select(Describe))}",
        MemberListFrame list => $"members {string.Join(", ", list.Members)} {list.IsPartial}",
        _ => frame.ToString(),
    };

    private static string Describe(IEnumerable<StreamRanges> streams) =>
        string.Join(
            ", ",
            streams.Select(stream => $"{stream.Stream} {stream.AgeMillis} {stream.NewestAgeMillis} {string.Join(' ', stream.Ranges)}"));

    private static string Describe(ParticipantFilter filter) =>
        $"{string.Join(' ', filter.Known)} {Convert.ToHexString(filter.Saturated.Span)}";

    private static string Describe(SignedRecord record) =>
        $"{record.Kind} {record.Key} {record.Sequence} {record.TimeToLive} {Convert.ToHexString(record.Content.Span)} "
        + $"{Convert.ToHexString(record.PublicKey.Span)} {Convert.ToHexString(record.Signature.Span)}";

    private static string Describe(Claim claim) =>
        $"{claim.Key} {claim.UntilUnixSeconds} {Convert.ToHexString(claim.Value.Span)} {Convert.ToHexString(claim.PublicKey.Span)} "
        + $"{Convert.ToHexString(claim.Signature.Span)}";

    private static string Describe(Contact contact) =>
        $"{contact.Id} {contact.Address} {contact.Mode} {contact.Plans} {contact.Sequence} {contact.Site}";
}
