using HyperToken.Topics;

namespace HyperToken.Tests.Topics;

public abstract class TopicsTestKit(string? hocon = null) : LiveTestKit(hocon)
{
    /// <summary>Starts them one after the other, because the oldest node with a member dispatches a group.</summary>
    protected async Task<HyperTokenTopics[]> StartTopicsAsync(int nodes)
    {
        var topics = new List<HyperTokenTopics>();
        foreach (var peer in await StartNetworkAsync(nodes))
            topics.Add(await HyperTokenTopics.StartAsync(peer));

        return [.. topics];
    }
}
