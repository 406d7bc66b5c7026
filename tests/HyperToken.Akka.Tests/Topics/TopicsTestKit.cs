using HyperToken.Topics;

namespace HyperToken.Tests.Topics;

public abstract class TopicsTestKit(string? hocon = null) : LiveTestKit(hocon)
{
    protected async Task<HyperTokenTopics[]> StartTopicsAsync(int nodes) =>
        await Task.WhenAll((await StartNetworkAsync(nodes)).Select(HyperTokenTopics.StartAsync));
}
