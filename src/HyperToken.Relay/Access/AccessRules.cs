using Akka.Event;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Relay.Clients;

namespace HyperToken.Relay.Access;

/// <summary>Applies <c>hypertoken.relay.access</c> to a relay's peer, and names what a lenient relay leaves open.</summary>
internal static class AccessRules
{
    /// <summary>Rooms travel as broadcasts, which every peer can read. So a relay can keep them only by refusing the link.</summary>
    public static void GuardLinks(HyperTokenPeer peer, bool isStrict)
    {
        if (isStrict || peer.Settings.Link.HasOnlyClusterAddress)
            peer.Connections.RefuseStrangers(evenIfDialled: isStrict);
    }

    /// <summary>Logs a warning, and shows it in <c>status</c>, if the relay checks its clients but is not strict.</summary>
    public static void ReportOpenings(HyperTokenPeer peer, ClientSettings settings)
    {
        var checksClients = settings.Authorize is not null || settings.ClientToken is not null;
        var text = checksClients && !settings.Relay.IsStrict
            ? $"The relay checks access, but {string.Join("; ", Openings(peer, settings))}. "
                + "Set hypertoken.relay.access = strict (--access strict)."
            : null;
        if (text is not null && text != peer.LifeCycle.Find(ConditionSource.RelayAccess)?.Text)
            Logging.GetLogger(peer.Extension.System, typeof(ClientRelay)).Warning("{Message}", text);

        peer.LifeCycle.SetCondition(ConditionSource.RelayAccess, text);
    }

    private static IEnumerable<string> Openings(HyperTokenPeer peer, ClientSettings settings)
    {
        if (peer.Connections.Admission?.AcceptsStrangers == true)
            yield return "any peer can join, and read and write all rooms";

        yield return "a connection outlives its token";
        yield return settings.Authorize is null ? "the lobby sees and reaches the clients in rooms" : "the lobby sees the clients in rooms";
        if (settings.Authorize is not null)
            yield return "a grant for 'teamblue' opens 'team-blue', and one for a crafted name can open another exactRoom";

        foreach (var opening in settings.Authenticator?.Openings ?? [])
            yield return opening;
    }
}
