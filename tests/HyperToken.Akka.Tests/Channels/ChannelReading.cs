namespace HyperToken.Tests.Channels;

/// <summary>Joins and reads channels in tests.</summary>
internal static class ChannelReading
{
    /// <summary>Only a failing test waits for so long.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    public static async Task<PeerChannel[]> JoinAllAsync(this IEnumerable<HyperTokenPeer> peers, string name)
    {
        List<PeerChannel> channels = [];
        foreach (var peer in peers)
            channels.Add(await peer.JoinChannelAsync(name));

        return [.. channels];
    }

    public static async Task<T> NextAsync<T>(this PeerChannel channel, string type) => (await channel.TakeAsync<T>(type, 1))[0];

    public static async Task<T[]> TakeAsync<T>(this PeerChannel channel, string type, int count) =>
        await channel.ReadAsync<T>(type).Take(count).Select(received => received.Message).ToArrayAsync().AsTask().WaitAsync(Timeout);
}
