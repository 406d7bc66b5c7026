using System.Security.Cryptography;
using HyperToken.Overlay.Clients;
using HyperToken.Rooms.Clients;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// Sends large <see cref="RoomNews"/> messages down one <see cref="ForwardingTree"/>. Pages that a parent can serve get the hash, and the
/// other pages get the message.
/// </summary>
internal sealed class PayloadSender(ForwardingContext context)
{
    /// <summary>For a shorter message, a hash and a confirmation cost the relay more work than sending it.</summary>
    private const int MinBytes = 16 << 10;

    private readonly Queue<ForwardedPayload> _retained = [];
    private readonly List<ForwardedPayload> _untimed = [];

    // Where the last admitted message starts and ends, in a running count of the bytes of all news messages.
    private long _start;
    private long _end;

    /// <summary>Accounts for the next news message, of any length. Sends repairs to pages that would fall too far behind.</summary>
    /// <returns>Whether to forward this message with <see cref="Send"/>.</returns>
    public bool Admit(ServerMessage news, int items, Urgency urgency)
    {
        var length = news.In(MessageFormat.Json).Length;
        _start = _end;
        _end = _end + length + (items * RoomPost.Overhead);
        while (_retained.TryPeek(out var oldest) && (!oldest.IsRetained || _end - oldest.Offset > context.MaxLagBytes))
            _retained.Dequeue().RepairAll();

        // Droppable messages are not forwarded, because a slow page must not be made to wait for them.
        return urgency == Urgency.Certain && length >= MinBytes && context.CanRetain(length);
    }

    /// <summary>Sends the message that was admitted last, to parents before their children.</summary>
    public void Send(ServerMessage news, IReadOnlyList<TreePage> receivers)
    {
        var payload = new ForwardedPayload(news, _start, context);
        var (pages, links) = FindRoutes(receivers, payload.Length);
        var hash = links.Count > 0 ? Convert.ToBase64String(SHA256.HashData(news.In(MessageFormat.Json).Span)) : "";
        var forLeaves = ForwardingNotices.ExpectFromParent(payload.Number, payload.Length, hash, links: []);
        foreach (var page in pages.OrderByDescending(page => page.Tier))
        {
            var onward = page.Downlinks.Where(links.Contains).Select(link => link.Id).ToArray();
            if (page.Uplink is { } uplink && links.Contains(uplink))
            {
                uplink.ExpectDelivery(payload);
                page.Send(onward.Length > 0 ? ForwardingNotices.ExpectFromParent(payload.Number, payload.Length, hash, onward) : forLeaves);
                continue;
            }

            if (onward.Length > 0)
                page.Send(ForwardingNotices.PayloadFollows(payload.Number, onward));

            page.Send(news);
        }

        if (!payload.IsRetained)
            return;

        _retained.Enqueue(payload);
        _untimed.Add(payload);
    }

    /// <summary>Starts the time-outs of the payloads sent since the last call.</summary>
    /// <returns>False if there are no such payloads.</returns>
    public bool StartTimeouts(Instant now)
    {
        var hasSent = _untimed.Count > 0;
        foreach (var payload in _untimed)
            payload.SentAt = now;

        _untimed.Clear();
        return hasSent;
    }

    /// <summary>
    /// Finds the pages and links on the way to the receivers. A forwarder gets a message for its children even if it already has it, for
    /// example as its author. Pages skip duplicates.
    /// </summary>
    private static (HashSet<TreePage> Pages, HashSet<PageLink> Links) FindRoutes(IReadOnlyList<TreePage> receivers, int length)
    {
        var pages = new HashSet<TreePage>();
        var links = new HashSet<PageLink>();
        foreach (var receiver in receivers)
        {
            var page = receiver;
            while (pages.Add(page) && page.Uplink is { } link && link.CanCarry(length))
            {
                links.Add(link);
                page = link.Parent;
            }
        }

        return (pages, links);
    }
}
