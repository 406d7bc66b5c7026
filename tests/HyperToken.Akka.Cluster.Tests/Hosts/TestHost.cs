using Akka.Actor;
using Akka.Cluster;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace HyperToken.Clustering.Tests.Hosts;

/// <summary>A host whose actor system is a node. It reads no file and no environment variable.</summary>
internal sealed class TestHost : IAsyncDisposable
{
    private IHost? _host;

    public HostApplicationBuilder Builder { get; } = Host.CreateEmptyApplicationBuilder(settings: null);

    public IServiceProvider Services => (_host ??= Builder.Build()).Services;

    public ActorSystem System => Services.GetRequiredService<ActorSystem>();

    public IServiceCollection AddAkka(string config = "", Action<AkkaConfigurationBuilder>? configure = null) =>
        Builder.Services.AddAkka("shop", akka =>
        {
            akka.AddHocon($"{ClusterNode.Config}\n{config}", HoconAddMode.Prepend);
            configure?.Invoke(akka);
        });

    public Task StartAsync() => Task.Run(() => (_host ??= Builder.Build()).StartAsync()).WaitAsync(Poll.Timeout);

    /// <summary>Starts the host. Its node forms a cluster or joins the cluster of another host.</summary>
    public async Task JoinAsync(TestHost? seed = null)
    {
        await StartAsync();
        await Cluster.Get(System).JoinAsync(Cluster.Get((seed ?? this).System).SelfAddress).WaitAsync(Poll.Timeout);
        await ClusterPeer.Of(System).Tried.WaitAsync(Poll.Timeout);
    }

    public Task StopAsync() => _host!.StopAsync();

    public async ValueTask DisposeAsync()
    {
        if (_host is null)
            return;

        await StopAsync();
        await ((IAsyncDisposable)_host).DisposeAsync();
    }
}
