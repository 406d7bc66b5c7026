using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using HyperToken.Topics;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Protocol;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace HyperToken.SignalR;

/// <summary>Translates SignalR's calls for one hub into calls of its <see cref="HubNode"/>.</summary>
internal sealed class ClusterLifetimeManager<THub> : HubLifetimeManager<THub>, IDisposable
    where THub : Hub
{
    private readonly Lazy<HubNode> _node;

    /// <exception cref="InvalidOperationException"><c>AddHyperToken</c> has not been called on the services.</exception>
    public ClusterLifetimeManager(
        IServiceProvider services, IHubProtocolResolver protocols, IOptions<HubOptions> allHubs, IOptions<HubOptions<THub>> thisHub)
    {
        if (services.GetService<IServiceProviderIsService>() is { } known
            && !(known.IsService(typeof(ITopics)) && known.IsService(typeof(ActorSystem))))
        {
            throw new InvalidOperationException("The backplane for SignalR needs a node: call AddAkka and AddHyperToken on the services.");
        }

        var supported = thisHub.Value.SupportedProtocols ?? allHubs.Value.SupportedProtocols;

        // Defer the node: MapHub creates this class before the application starts, and resolving ITopics starts the actor system.
        _node = new Lazy<HubNode>(() => new HubNode(
            new Backplane(services.GetRequiredService<ActorSystem>(), services.GetRequiredService<ITopics>(), typeof(THub)),
            [.. protocols.AllProtocols.Where(each => supported?.Contains(each.Name, StringComparer.OrdinalIgnoreCase) != false)],
            services.GetRequiredService<ILogger<HubNode>>()));
    }

    private HubNode Node => _node.Value;

    public override Task OnConnectedAsync(HubConnectionContext connection) => Node.ConnectAsync(connection);

    public override Task OnDisconnectedAsync(HubConnectionContext connection) => Node.DisconnectAsync(connection);

    public override Task SendAllAsync(string methodName, object?[] args, CancellationToken cancellationToken = default) =>
        Node.SendAsync([Target.All], methodName, args, excluded: [], cancellationToken);

    public override Task SendAllExceptAsync(
        string methodName, object?[] args, IReadOnlyList<string> excludedConnectionIds, CancellationToken cancellationToken = default) =>
        Node.SendAsync([Target.All], methodName, args, [.. Ids(excludedConnectionIds)], cancellationToken);

    public override Task SendConnectionAsync(
        string connectionId, string methodName, object?[] args, CancellationToken cancellationToken = default) =>
        Node.SendAsync([Target.Connection(connectionId)], methodName, args, excluded: [], cancellationToken);

    public override Task SendConnectionsAsync(
        IReadOnlyList<string> connectionIds, string methodName, object?[] args, CancellationToken cancellationToken = default) =>
        Node.SendAsync([.. Ids(connectionIds).Select(Target.Connection)], methodName, args, excluded: [], cancellationToken);

    public override Task SendGroupAsync(
        string groupName, string methodName, object?[] args, CancellationToken cancellationToken = default) =>
        Node.SendAsync([Target.Group(groupName)], methodName, args, excluded: [], cancellationToken);

    public override Task SendGroupsAsync(
        IReadOnlyList<string> groupNames, string methodName, object?[] args, CancellationToken cancellationToken = default) =>
        Node.SendAsync([.. groupNames.Select(Target.Group)], methodName, args, excluded: [], cancellationToken);

    public override Task SendGroupExceptAsync(
        string groupName,
        string methodName,
        object?[] args,
        IReadOnlyList<string> excludedConnectionIds,
        CancellationToken cancellationToken = default) =>
        Node.SendAsync([Target.Group(groupName)], methodName, args, [.. Ids(excludedConnectionIds)], cancellationToken);

    public override Task SendUserAsync(string userId, string methodName, object?[] args, CancellationToken cancellationToken = default) =>
        Node.SendAsync(userId is null ? [] : [Target.User(userId)], methodName, args, excluded: [], cancellationToken);

    public override Task SendUsersAsync(
        IReadOnlyList<string> userIds, string methodName, object?[] args, CancellationToken cancellationToken = default) =>
        Node.SendAsync([.. Ids(userIds).Select(Target.User)], methodName, args, excluded: [], cancellationToken);

    public override Task AddToGroupAsync(string connectionId, string groupName, CancellationToken cancellationToken = default) =>
        Node.ChangeGroupAsync(EnvelopeKind.JoinGroup, connectionId, Target.Group(groupName), cancellationToken);

    public override Task RemoveFromGroupAsync(string connectionId, string groupName, CancellationToken cancellationToken = default) =>
        Node.ChangeGroupAsync(EnvelopeKind.LeaveGroup, connectionId, Target.Group(groupName), cancellationToken);

    public override Task<T> InvokeConnectionAsync<T>(
        string connectionId, string methodName, object?[] args, CancellationToken cancellationToken) =>
        Node.InvokeAsync<T>(connectionId, methodName, args, cancellationToken);

    public override Task SetConnectionResultAsync(string connectionId, CompletionMessage result)
    {
        Node.Calls.Complete(connectionId, result);
        return Task.CompletedTask;
    }

    public override bool TryGetReturnType(string invocationId, [NotNullWhen(true)] out Type? type) =>
        (type = Node.Calls.Find(invocationId)?.ResultType) is not null;

    public void Dispose()
    {
        if (_node.IsValueCreated)
            Node.Dispose();
    }

    /// <summary>Skips repeated and null ids, which SignalR without a backplane accepts.</summary>
    private static IEnumerable<string> Ids(IReadOnlyList<string?> ids) => ids.OfType<string>().Distinct();
}
