using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Broadcast;

/// <summary>
/// Decides when a sender stops looking for a contact that forwards a rejected message. One rejection is not enough, or a single hostile
/// or mistaken peer could cut off everybody behind it. Asking all contacts would multiply the junk.
/// </summary>
internal sealed class Rejections
{
    private PeerId? _first;

    /// <summary>Records a rejection, and returns whether another contact has rejected the message before.</summary>
    public bool IsConfirmedBy(Contact contact) => (_first ??= contact.Id) != contact.Id;
}
