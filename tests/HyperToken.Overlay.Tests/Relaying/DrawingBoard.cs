using HyperToken.Overlay.Tests.Support;
using HyperToken.Rooms.Relaying;

namespace HyperToken.Overlay.Tests.Relaying;

/// <summary>
/// Visitors who stay in one room during a search, and exchange their data as those of the demo do. They lose their relays, and now and then
/// their connections, and return up to half a minute later. Each has the others' data in the end only if leaving and joining are mutual.
/// </summary>
internal sealed class DrawingBoard
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(500);

    private readonly VirtualNetwork _network;
    private readonly VirtualPage[] _visitors;
    private bool _isDisturbed = true;

    public DrawingBoard(VirtualNetwork network)
    {
        _network = network;
        var options = new RoomJoinOptions("BOARD");
        _visitors = [.. Enumerable.Range(0, 3).Select(_ => new VirtualPage(network, AnyRelay()!, options) { IntroducesItself = true })];
        network.RunUntil(() => _visitors.All(visitor => visitor.Introduced.Count == _visitors.Length - 1));
        Array.ForEach(_visitors, Watch);
    }

    /// <summary>Call this when the relays have no faults any more.</summary>
    public void AssertEventsWereMutualAndLeave()
    {
        _isDisturbed = false;
        _network.RunUntil(() => _visitors.All(visitor => visitor.Client.IsInRoom && _network.Polled.Contains(visitor.Relay!)));
        _network.RunFor(TimeSpan.FromSeconds(20));
        foreach (var visitor in _visitors)
            Assert.Equal(_visitors.Where(other => other != visitor).Select(other => other.Id).Order(), visitor.Introduced.Order());

        Array.ForEach(_visitors, visitor => visitor.Leave());
    }

    private void Watch(VirtualPage visitor) => _network.After(CheckInterval, () =>
    {
        if (visitor.Relay is not { } relay)
            return;

        if (_network.Polled.Contains(relay) && !(_isDisturbed && _network.Random.Next(60) == 0))
        {
            Watch(visitor);
            return;
        }

        visitor.Break(isNoticed: true);
        ComeBack(visitor);
    });

    private void ComeBack(VirtualPage visitor) => _network.After(TimeSpan.FromMilliseconds(_network.Random.Next(30_000)), () =>
    {
        if (AnyRelay() is not { } relay)
        {
            ComeBack(visitor);
            return;
        }

        visitor.Connect(relay);
        Watch(visitor);
    });

    private RelayMachine? AnyRelay() =>
        _network.Relays.Where(relay => relay is { IsStalled: false, LifeCycle.IsStopping: false }).ToArray() is [_, ..] relays
            ? relays[_network.Random.Next(relays.Length)]
            : null;
}
