using System.Diagnostics.Metrics;
using Akka.Actor;
using Akka.Hosting;
using HyperToken.Metrics;
using HyperToken.Overlay.Identity;
using HyperToken.Topics;
using Microsoft.Extensions.DependencyInjection;

namespace HyperToken.Clustering.Tests.Hosts;

/// <summary>A node has one peer, with the application's options, whichever component needs it first.</summary>
public sealed class EarlyPeerTests
{
    private const string Extension =
        "akka.extensions = [\"HyperToken.Clustering.HyperTokenPubSubExtensionProvider, HyperToken.Akka.Cluster\"]";

    [Theory]
    [InlineData("extension")]
    [InlineData("mediator")]
    [InlineData("actors")]
    public async Task A_peer_that_is_needed_before_WithHyperToken_should_have_its_options(string neededBy)
    {
        using var keys = KeyPair.Generate();
        await using var host = new TestHost();
        host.AddAkka(neededBy == "extension" ? Extension : "", akka => akka
            .WithActors((system, _) =>
            {
                if (neededBy == "mediator")
                    HyperTokenPubSub.Get(system);
                if (neededBy == "actors")
                    ClusterPeer.Of(system);
            })
            .WithHyperToken(new ClusterPeerOptions { Keys = keys }));
        await host.StartAsync();

        var peer = ClusterPeer.Of(host.System).Peer;
        Assert.Equal((keys.Id, peer.Actor), (peer.Id, ActorRegistry.For(host.System).Get<HyperTokenPeer>()));
    }

    [Fact]
    public async Task An_own_registration_of_the_topics_should_resolve_before_the_host_starts()
    {
        await using var host = new TestHost();
        host.AddAkka(configure: akka => akka.WithHyperToken())
            .AddSingleton<ITopics>(services => ClusterPeer.Of(services.GetRequiredService<ActorSystem>()).Topics);
        var topics = host.Services.GetRequiredService<ITopics>();
        await host.StartAsync();
        Assert.Same(ClusterPeer.Of(host.System).Topics, topics);
    }

    [Fact]
    public async Task StartAsync_should_take_over_the_peer_of_the_extension_once_unless_it_has_other_options()
    {
        using var system = ActorSystem.Create("shop", $"{ClusterNode.Config}\n{Extension}");
        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => ClusterPeer.StartAsync(system, new() { Role = "web" }));
        Assert.Contains("akka.extensions", refusal.Message, StringComparison.Ordinal);

        Assert.Same(await ClusterPeer.StartAsync(system), ClusterPeer.Of(system));
        await Assert.ThrowsAsync<InvalidOperationException>(() => ClusterPeer.StartAsync(system));
        await system.Terminate();
    }

    [Fact]
    public async Task A_host_should_refuse_to_drop_its_options_for_a_peer_that_the_application_has_started()
    {
        await using var host = new TestHost();
        host.AddAkka(configure: akka => akka
            .WithActors(async (system, _) => await ClusterPeer.StartAsync(system))
            .WithHyperToken(new ClusterPeerOptions { Role = "web" }));
        await Assert.ThrowsAsync<InvalidOperationException>(host.StartAsync);
    }

    [Fact]
    public async Task The_meter_should_show_the_peer_of_a_node_until_it_stops()
    {
        await using var node = await ClusterNode.StartAsync();
        Assert.Contains(node.Peer.Peer.Id.ShortId, MeasuredPeers());

        await node.Peer.DisposeAsync();
        await Poll.UntilAsync(() => !MeasuredPeers().Contains(node.Peer.Peer.Id.ShortId), "the meter has forgotten the peer");
    }

    private static HashSet<object?> MeasuredPeers()
    {
        var peers = new HashSet<object?>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument is { Meter.Name: "HyperToken", IsObservable: true })
                listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>((_, _, tags, _) =>
            peers.UnionWith(tags.ToArray().Where(tag => tag.Key == PeerMetrics.PeerTag).Select(tag => tag.Value)));
        listener.Start();
        listener.RecordObservableInstruments();
        return peers;
    }
}
