using HyperToken.Overlay.Clients;
using HyperToken.Rooms.Clients;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// One <c>room:news</c> message that web pages forward to each other in a <see cref="ForwardingTree"/>. The relay retains it until each
/// page has confirmed it or has been sent a copy, so no forwarder can lose it.
/// </summary>
internal sealed class ForwardedPayload(ServerMessage news, long offset, ForwardingContext context)
{
    private readonly HashSet<TreePage> _waiting = [];
    private ServerMessage? _news = news;

    public long Number { get; } = context.NextNumber();

    public int Length { get; } = news.In(MessageFormat.Json).Length;

    /// <summary>The total size in bytes of all earlier news messages, including the overhead per item.</summary>
    public long Offset => offset;

    /// <summary>Set by the next <see cref="ForwardingTree.Advance"/>, because the code that sends news has no clock.</summary>
    public Instant SentAt { get; set; } = Instant.Never;

    public bool IsRetained => _waiting.Count > 0;

    public void RetainFor(TreePage page)
    {
        if (!IsRetained)
            context.RetainedBytes += Length;

        _waiting.Add(page);
    }

    /// <summary>Records that a page has received the payload from its parent.</summary>
    /// <returns>False if the page has been sent a copy meanwhile.</returns>
    public bool Confirm(TreePage page)
    {
        if (!TryRelease(page))
            return false;

        context.Counters.Forwarded++;
        return true;
    }

    /// <summary>Sends a copy to a page that is still waiting for the payload.</summary>
    public void SendRepair(TreePage page)
    {
        // Read the field first, because releasing the last page clears it.
        var copy = _news;
        if (!TryRelease(page))
            return;

        context.Counters.ForwardingRepaired++;
        page.Send(ForwardingNotices.PayloadFollows(Number, links: []));
        page.Send(copy!);
    }

    public void RepairAll()
    {
        foreach (var page in _waiting.ToArray())
            SendRepair(page);
    }

    private bool TryRelease(TreePage page)
    {
        if (!_waiting.Remove(page))
            return false;

        if (!IsRetained)
        {
            context.RetainedBytes -= Length;
            _news = null;
        }

        return true;
    }
}
