extern alias specs;

using specs::HyperToken.MultiNode.Service;

namespace HyperToken.EndToEnd.Tests;

/// <summary>A node of the latest release that joins today's members must get every message once.</summary>
[Trait("Run", "Nightly")]
public sealed class ReleasedClusterTests : IAsyncLifetime
{
    private const string Plain = $"{PlainProgram.IsChosen} = on";
    private const int Short = 256;
    private const int Long = 16 << 10;

    private readonly MixedService _service = new();

    [ReleasedTheory]
    [InlineData("on")]
    [InlineData("required")]
    public async Task A_released_node_should_join_while_members_publish_and_share_bursts_with_them(string signatures)
    {
        var (first, second) = await StartMembersAsync(hasFiles: false);
        _service.OnTick = () => Array.ForEach([first, second], member => member.Publish(1));
        var released = await JoinAsync(first, $"hypertoken.signatures = {signatures}");
        await _service.UntilAsync("it hears both", () => released.Plain.HighestOf(first) > 0 && released.Plain.HighestOf(second) > 0);
        _service.OnTick = null;

        ServiceNode[] nodes = [first, second, released];
        foreach (var publisher in (ServiceNode[])[second, released])
        {
            await PublishAsync(publisher, count: 3_000, Short);
            await PublishAsync(publisher, count: 300, Long);
        }

        await PublishAsync(first, count: 1, Short);

        // A new node skips the messages that older publishers sent before the first one that reaches it.
        Number[] due = [.. released.Accepted, .. nodes[..2].SelectMany(member => member.Accepted.SkipWhile(released.Plain.Lacks))];
        await _service.UntilAsync("the released node hears everything since its first", () => !due.Any(released.Plain.Lacks));
        await _service.UntilAsync("the members hear everything", () => !nodes[..2].Any(node => _service.Accepted.Any(node.Plain.Lacks)));
        Assert.All(nodes, node => Assert.Null(node.Plain.Fault));
    }

    [ReleasedTheory]
    [InlineData("on")]
    [InlineData("required")]
    public async Task A_released_node_should_catch_up_on_what_members_have_sent_without_signatures(string signatures)
    {
        var (first, second) = await StartMembersAsync(hasFiles: false);
        await PublishAsync(first, count: 500, Short);
        await PublishAsync(second, count: 20, Long);

        var released = await JoinAsync(first, $"hypertoken.signatures = {signatures}\nhypertoken.broadcast.catch-up = on");

        await _service.UntilAsync("it has caught up", () => !_service.Accepted.Any(released.Plain.Lacks));
        Assert.Equal(0, released.Plain.Repeated);
    }

    [ReleasedTheory]
    [InlineData(false, "on")]
    [InlineData(false, "required")]
    [InlineData(true, "on")]
    [InlineData(true, "required")]
    public async Task A_released_node_should_replay_the_logs_of_members_from_the_beginning(bool hasFiles, string signatures)
    {
        var (first, second) = await StartMembersAsync(hasFiles);
        await PublishAsync(first, count: 500, Short);
        await PublishAsync(second, count: 20, Long);
        var released = await JoinAsync(first, $"hypertoken.signatures = {signatures}");

        released.Replay();
        await PublishAsync(second, count: 20, Short);

        await _service.UntilReceivedAsync(released);
        Assert.Equal((0, 0), (released.Named.Repeated, released.Named.Marked));
        Assert.DoesNotContain("not signed by its publisher", MixedService.LogOf(released));
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _service.DisposeAsync().AsTask();

    /// <summary>Starts two of today's nodes, and waits until they have heard each other.</summary>
    private async Task<(ServiceNode First, ServiceNode Second)> StartMembersAsync(bool hasFiles)
    {
        var (first, second) = (_service.Add("first", hasFiles), _service.Add("second", hasFiles));
        await _service.StartAsync(first, Libraries.Today, seed: first, Plain);
        await _service.StartAsync(second, Libraries.Today, seed: first, Plain);
        await _service.PublishAsync(second);
        await _service.UntilAsync("the first node hears the second", () => !second.Accepted.Any(first.Plain.Lacks));
        await _service.PublishAsync(first);
        await _service.UntilAsync("the second node hears the first", () => !first.Accepted.Any(second.Plain.Lacks));
        return (first, second);
    }

    private async Task<ServiceNode> JoinAsync(ServiceNode seed, string settings)
    {
        var released = _service.Add("released");
        await _service.StartAsync(released, Libraries.LatestRelease, seed, $"{Plain}\n{settings}");
        return released;
    }

    private Task PublishAsync(ServiceNode node, int count, int length)
    {
        node.Publish(count, length);
        return _service.UntilAsync($"{node} has published", () => node.Accepted.Count >= node.Ordered);
    }
}
