using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Peer.Channels.Meeting;

/// <summary>
/// Decides which participants a peer needs in its table: all of its k nearest, and beyond those a few in each sub-prefix of each bucket.
/// That is enough for the tree plan, and every further one would cost a handshake.
/// </summary>
internal static class ParticipantSample
{
    /// <summary>Four in each quarter of a bucket, which the tree plan needs to divide it that far.</summary>
    private const int PerSubPrefix = 2;

    /// <summary>Chooses the participants to name to a peer, those nearest to it first.</summary>
    public static Contact[] Choose(IEnumerable<Contact> participants, PeerId asker, ParticipantFilter filter, RandomSource random)
    {
        var known = filter.Known.ToHashSet();
        Contact[] wanted =
        [
            .. participants.Where(contact => contact.Id != asker && !known.Contains(ParticipantFilter.FingerprintOf(contact.Id))
                && !IsSaturated(filter.Saturated.Span, asker, contact.Id)),
        ];
        if (wanted.Length <= GreetingReplyFrame.MaxParticipants)
            return wanted;

        // Other replies name other ones, so the asker ends up with all that it needs, and not with the same few as everybody else.
        random.Shuffle(wanted.AsSpan());
        return
        [
            .. wanted.GroupBy(contact => PlaceOf(asker, contact.Id))
                .OrderByDescending(group => group.Key.Depth)
                .SelectMany(group => group.Take(PerSubPrefix))
                .Take(GreetingReplyFrame.MaxParticipants),
        ];
    }

    /// <summary>Returns the <see cref="ParticipantFilter.Saturated"/> of a peer that has these participants.</summary>
    public static byte[] SaturationOf(in PeerId self, IEnumerable<Contact> participants, int k)
    {
        Span<int> counts = stackalloc int[ParticipantFilter.MaxBuckets * KademliaSettings.SubPrefixes];
        var nearer = 0;
        foreach (var contact in participants)
        {
            var (depth, subPrefix) = PlaceOf(self, contact.Id);
            if (depth < ParticipantFilter.MaxBuckets)
                counts[(depth * KademliaSettings.SubPrefixes) + subPrefix]++;
            else
                nearer++;
        }

        Span<byte> saturated = stackalloc byte[ParticipantFilter.MaxBuckets];
        for (var depth = saturated.Length - 1; depth >= 0; depth--)
        {
            var size = 0;
            for (var subPrefix = 0; subPrefix < KademliaSettings.SubPrefixes; subPrefix++)
            {
                var count = counts[(depth * KademliaSettings.SubPrefixes) + subPrefix];
                size += count;
                if (nearer >= k && count >= PerSubPrefix)
                    saturated[depth] |= (byte)(1 << subPrefix);
            }

            if (size >= k)
                saturated[depth] = byte.MaxValue;

            nearer += size;
        }

        return saturated.TrimEnd((byte)0).ToArray();
    }

    public static bool IsSaturated(ReadOnlySpan<byte> saturated, in PeerId owner, in PeerId participant)
    {
        var (depth, subPrefix) = PlaceOf(owner, participant);
        return depth < saturated.Length && (saturated[depth] & (1 << subPrefix)) != 0;
    }

    private static (int Depth, int SubPrefix) PlaceOf(in PeerId owner, in PeerId participant)
    {
        var distance = owner.DistanceTo(participant);
        return (distance.LeadingZeros, distance.SubPrefix(KademliaSettings.SubPrefixBits));
    }
}
