using HyperToken.Messaging.Hosting;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Messaging.Log;

/// <summary>
/// The durable topics that other nodes declare. They come with each link's hello, so a node knows them as soon as it has joined, and never
/// broadcasts a message that should be durable. Thread-safe.
/// </summary>
internal sealed class AnnouncedTopics
{
    private const int MaxTopics = 2 * LogFrame.MaxDurableTopics;
    private const int MaxProxies = 4;

    private readonly Lock _lock = new();
    private volatile DurableDeclaration[] _topics = [];
    private volatile Contact[] _proxies = [];

    /// <summary>Only their names count. The options come from the members that declare them.</summary>
    public IReadOnlyList<DurableDeclaration> All => _topics;

    /// <summary>The members that were linked last, for an outside peer whose links to members have closed.</summary>
    public IReadOnlyList<Contact> Proxies => _proxies;

    /// <summary>Call it on the peer's thread.</summary>
    public void OnLinkOpened(Neighbour neighbour)
    {
        if (!neighbour.Abilities.HasFlag(LinkAbilities.DurableProxy))
            return;

        _proxies = [neighbour.Contact, .. _proxies.Where(each => each.Id != neighbour.Contact.Id).Take(MaxProxies - 1)];
        Update(neighbour.DurableTopics, isComplete: false);
    }

    /// <param name="names">Topics and patterns that other nodes declare.</param>
    /// <param name="isComplete">Whether no node declares any other.</param>
    public void Update(IEnumerable<string> names, bool isComplete)
    {
        lock (_lock)
        {
            var known = isComplete ? [] : _topics.Select(topic => topic.Name);
            _topics = [.. names.Union(known).Take(MaxTopics).Select(name => new DurableDeclaration(name))];
        }
    }
}
