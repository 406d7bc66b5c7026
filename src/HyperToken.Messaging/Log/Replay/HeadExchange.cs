using Google.Protobuf;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Messaging.Log;

/// <summary>
/// Exchanges the head (the latest sequence number) of each stream with the <see cref="LogPartners"/>. This reveals missing messages that no
/// later message would reveal: a publisher's last messages, and whole streams that the log has missed.
/// </summary>
internal sealed class HeadExchange(
    LogContext context, StreamCatalog catalog, StreamEnds ends, LogPartners partners, LogRequests requests, bool hasFile)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan MaxRemembered = TimeSpan.FromDays(4000);

    private Instant _duplicateNameUntil;

    /// <summary>Whether another live node has this node's name.</summary>
    public bool HasDuplicateName => context.Now < _duplicateNameUntil;

    public void Advance()
    {
        foreach (var peer in partners.All.Where(each => each.IsLinked && each.NextListingAt <= context.Now))
        {
            peer.ListedVersion = peer.HasListedStreams ? peer.ListedVersion : 0;
            Ask(peer, pagesLeft: 2 * StreamCatalog.MaxStreams / LogFrame.MaxItems);
        }
    }

    public void OnListHeads(LogPeer from, LogMessage request)
    {
        var asked = request.ListHeads;
        SetHasFile(from, asked.HasFile && partners.Trusts(from));
        var changed = catalog.All.Where(stream => stream.Version > asked.After && stream.Last > 0)
            .OrderBy(stream => stream.Version)
            .Take(LogFrame.MaxItems)
            .ToArray();
        var peersWithFile = partners.KnownPeers
            .Where(peer => peer is { HasFile: true, IsSilent: false } && peer != from && partners.Trusts(peer))
            .Take(LogFrame.MaxPeersWithFile);
        var list = new HeadList
        {
            Heads = { changed.Select(stream => HeadOf(stream, context)) },
            Version = changed.Length > 0 ? changed[^1].Version : asked.After,
            HasMore = changed.Length == LogFrame.MaxItems,
            HasFile = hasFile,
            Files = { peersWithFile.Select(peer => ContactCodec.ToRecord(peer.Contact).ToByteString()) },
            HasTwin = partners.Trusts(from) && RecordNameAndDetectDuplicate(from, asked.Node),
            Running = hasFile ? ByteString.Empty : ends.OwnOpenStream?.Id.ToBytes() ?? ByteString.Empty,
        };
        requests.Answer(from, request, new LogMessage { Heads = list });
    }

    public static Head HeadOf(LogStream stream, LogContext context) => new()
    {
        Stream = stream.Id.ToBytes(),
        Publisher = ByteString.CopyFrom(stream.Publisher?.ToByteArray() ?? []),
        Last = stream.Last,
        IsSigned = stream.NeedsSignatures,
        WithoutTopics = stream.EvictionNotes.WithoutTopics,
        FirstAge = context.AgeOf(stream.FirstAt),
        LastAge = context.AgeOf(stream.LastAt),
        RememberFor = (ulong)Math.Max(0, stream.ForgetAt.Micros - context.Now.Micros),

        // Watched describes this log's own contact with the publisher, so other logs receive 0 (Unknown).
        End = stream.End == StreamEnd.Watched ? 0 : (uint)stream.End,
    };

    public void MergeHead(Head head)
    {
        if (catalog.Find(head.Stream.ToStreamId()) is DurableStream)
            return;

        var forgetAt = context.Now + TimeSpan.FromMicroseconds(Math.Min(head.RememberFor, MaxRemembered.TotalMicroseconds));
        if (catalog.Find(head.Stream.ToStreamId()) is null && !catalog.Admits(forgetAt))
        {
            // A stream that was due to be forgotten anyway does not count as dropped.
            if (head.RememberFor > 0)
                context.Counters.Dropped++;

            return;
        }

        var stream = head.IsSigned && context.IsClusterMember
            ? catalog.GetSigned(head.Stream.ToStreamId())
            : catalog.Get(head.Stream.ToStreamId());
        stream.Publisher ??= head.Publisher.IsEmpty ? null : new PeerId(head.Publisher.Span);
        stream.IsReportedSigned |= head.IsSigned;
        stream.FirstAt = Instant.Min(stream.FirstAt, context.TimeOf(head.FirstAge));
        catalog.Extend(stream, new TimestampedSequence(head.Last, context.TimeOf(head.LastAge)), forgetAt);
        catalog.SetWithoutTopics(stream, head.WithoutTopics);
        ends.OnHead(stream, head);
    }

    private void Ask(LogPeer peer, int pagesLeft)
    {
        peer.NextListingAt = Instant.Never;
        var request = new ListHeads { After = peer.ListedVersion, HasFile = hasFile, Node = context.Settings.NodeName };
        requests.Ask(peer, new LogMessage { ListHeads = request }, answer =>
        {
            peer.NextListingAt = answer is null ? context.Now : context.Now + Interval;
            if (answer?.Heads is { } list)
                OnHeads(peer, list);

            if (answer?.Heads?.HasMore == true && pagesLeft > 0)
                Ask(peer, pagesLeft - 1);
            else
                peer.HasListedStreams |= answer is not null;
        });
    }

    private void OnHeads(LogPeer from, HeadList list)
    {
        from.ListedVersion = list.Version;
        SetHasFile(from, list.HasFile);
        foreach (var head in list.Heads)
            MergeHead(head);
        if (!list.Running.IsEmpty && catalog.Find(list.Running.ToStreamId()) is { } openStream)
            ends.OnStillPublishing(from, openStream);

        foreach (var contact in list.Files.Select(ContactCodec.Read).OfType<Contact>())
            partners.OnReferral(contact);
        if (list.HasTwin)
            WarnOfDuplicateName();
    }

    private void SetHasFile(LogPeer peer, bool value)
    {
        partners.IsStale |= peer.HasFile != value;
        peer.HasFile = value;
    }

    /// <summary>
    /// Records the requester's node name, and returns whether another live node has it too. Two peers with the same name run concurrently
    /// if their requests interleave. Otherwise the node has only restarted.
    /// </summary>
    private bool RecordNameAndDetectDuplicate(LogPeer requester, string name)
    {
        if (name.Length == 0)
            return false;
        if (name == context.Settings.NodeName)
        {
            WarnOfDuplicateName();
            return true;
        }

        var since = Instant.Max(requester.ReportedName?.FirstAt ?? context.Now, context.Now - (2 * Interval));
        requester.ReportedName = (name, since, context.Now);
        return partners.KnownPeers.Any(other =>
            other != requester && other.ReportedName is { } named && named.Name == name && named.LastAt > since);
    }

    private void WarnOfDuplicateName()
    {
        _duplicateNameUntil = context.Now + (5 * Interval);
        context.Warn(
            nameof(HasDuplicateName),
            $"Another live node is named '{context.Settings.NodeName}' too, so both may miss messages after a restart. "
            + "Give each its own hypertoken.log.node-name.");
    }
}
