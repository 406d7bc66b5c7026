using HyperToken.Overlay.Identity;

namespace HyperToken.Messaging.Topics;

/// <summary>
/// Keeps the neighbours that run a release without sessions. They cannot say what they subscribe to, so while there is one, all nodes
/// broadcast their selective topics too.
/// </summary>
/// <param name="register">Sets the number of this node's subscribers for a registration.</param>
internal sealed class LegacyNeighbours(Action<Registration, int> register)
{
    private readonly HashSet<PeerId> _ids = [];

    public void Add(PeerId id)
    {
        if (_ids.Add(id))
            Register();
    }

    /// <summary>Forgets a neighbour that has left or was updated.</summary>
    public void Remove(PeerId id)
    {
        if (_ids.Remove(id))
            Register();
    }

    private void Register() => register(new Registration(RegistrationKind.OlderPeer, Registry.AllTopics), Math.Min(1, _ids.Count));
}
