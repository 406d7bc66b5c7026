using HyperToken.Messaging.Hosting;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Identity;

namespace HyperToken.Messaging.Log;

/// <summary>
/// The durable topics that other nodes declare. They come with each link's hello, so a node knows them as soon as it has joined, and never
/// broadcasts a message that should be durable. Thread-safe.
/// </summary>
/// <param name="own">The topics that this node declares.</param>
internal sealed class AnnouncedTopics(IReadOnlyList<DurableDeclaration> own)
{
    private const int MaxTopics = 2 * LogFrame.MaxDurableTopics;
    private const int MaxProxies = 4;

    // The peer and the log each write a list of their own, and the later one counts.
    private volatile DurableDeclaration[] _fromPeer = [];
    private volatile LogView _fromLog = new([], Replaces: []);
    private volatile Contact[] _proxies = [];

    /// <summary>Only their names count. The options come from the members that declare them.</summary>
    public IReadOnlyList<DurableDeclaration> All => Latest(_fromPeer);

    /// <summary>The members that were linked last, for an outside peer whose links to members have closed.</summary>
    public IReadOnlyList<Contact> Proxies => _proxies;

    /// <summary>Only a node that has met a member passes topics on. Otherwise they would circulate after their cluster has gone.</summary>
    public string[] ForHello() =>
        [.. own.Concat(_proxies is [] ? [] : All).Select(topic => topic.Name).Distinct().Take(LogFrame.MaxDurableTopics)];

    /// <summary>Call it on the peer's thread.</summary>
    public void OnLinkOpened(Neighbour neighbour)
    {
        if (neighbour.Abilities.HasFlag(MessagingWire.DurableProxy))
            _proxies = [neighbour.Contact, .. _proxies.Where(each => each.Id != neighbour.Contact.Id).Take(MaxProxies - 1)];
        if (neighbour.DurableTopics.Count > 0)
            _fromPeer = Merge(neighbour.DurableTopics, All);
    }

    /// <summary>Call it on the log's thread.</summary>
    /// <param name="names">Topics and patterns that other members declare.</param>
    /// <param name="isComplete">Whether no member declares any other.</param>
    public void Update(IEnumerable<string> names, bool isComplete)
    {
        var fromPeer = _fromPeer;
        _fromLog = new LogView(Merge(names, isComplete ? [] : Latest(fromPeer)), fromPeer);
    }

    private static DurableDeclaration[] Merge(IEnumerable<string> names, IEnumerable<DurableDeclaration> known) =>
        [.. names.Union(known.Select(topic => topic.Name)).Take(MaxTopics).Select(name => new DurableDeclaration(name))];

    private DurableDeclaration[] Latest(DurableDeclaration[] fromPeer) =>
        _fromLog is var view && view.Replaces == fromPeer ? view.Topics : fromPeer;

    private sealed record LogView(DurableDeclaration[] Topics, DurableDeclaration[] Replaces);
}
