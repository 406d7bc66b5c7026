using HyperToken.Rooms.Clients;
using HyperToken.Rooms.Relaying;

namespace HyperToken.Overlay.Tests.Relaying;

/// <summary>Records a relay's requests about channels. A test reports their outcomes itself.</summary>
internal sealed class RecordedChannels : IChannelOutput
{
    /// <summary>The seats that the relay has not given up, by the names of their channels.</summary>
    public Dictionary<string, ulong> Seats { get; } = [];

    public List<(ulong Call, string ClientId, ChannelContent Content)> Published { get; } = [];

    public List<(ulong Call, TimeSpan Timeout)> Asked { get; } = [];

    public void Join(ulong seat, string name) => Seats.Add(name, seat);

    public void Leave(ulong seat) => Seats.Remove(Seats.Single(each => each.Value == seat).Key);

    public void Publish(ulong seat, ulong call, string clientId, ChannelContent content) => Published.Add((call, clientId, content));

    public void Ask(ulong seat, ulong call, string clientId, ChannelContent content, TimeSpan timeout) => Asked.Add((call, timeout));
}
