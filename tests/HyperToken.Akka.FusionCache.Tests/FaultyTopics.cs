using System.Reflection;
using Akka.Actor;
using HyperToken.Clustering;
using HyperToken.Topics;
using Microsoft.Extensions.DependencyInjection;
using ZiggyCreatures.Caching.Fusion;

namespace HyperToken.Caching.Tests;

/// <summary>The real topics of a node, with failures that would take minutes to bring about.</summary>
public class FaultyTopics : DispatchProxy
{
    private ITopics _real = null!;

    /// <summary>The name of a method that fails.</summary>
    public string? Fails { get; set; }

    public Action<SubscriptionGap>? OnGap { get; private set; }

    public static void Register(IFusionCacheBuilder cache) => cache.Services.AddSingleton(services =>
    {
        var topics = Create<ITopics, FaultyTopics>();
        ((FaultyTopics)topics)._real = ClusterPeer.Of(services.GetRequiredService<ActorSystem>()).Topics;
        return topics;
    });

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        if (targetMethod!.Name == Fails)
            throw new InvalidOperationException("The test refuses.");
        if (args is [_, SubscriptionOptions<object> options, _])
            OnGap = options.OnGap;

        return targetMethod.Invoke(_real, args);
    }
}
