using System.Collections.Concurrent;
using Microsoft.AspNetCore.SignalR;

namespace HyperToken.SignalR;

/// <summary>
/// This node's connections by <see cref="Target"/>, such as a group or a user. A target is registered with the backplane for as long as it
/// has a connection.
/// </summary>
internal sealed class ClientTable(Backplane backplane)
{
    /// <summary>Keeps the registrations in the order of the changes. Readers need no lock.</summary>
    private readonly Lock _lock = new();
    private readonly ConcurrentDictionary<string, Receivers> _byTarget = new();

    /// <summary>Returns the client for a <see cref="Target.Connection"/> name, or null if this node does not have it.</summary>
    public Client? Find(string connection) => _byTarget.GetValueOrDefault(connection)?.Clients.FirstOrDefault().Value;

    public Task AddAsync(Client client)
    {
        var id = client.Connection.ConnectionId;
        var user = client.Connection.UserIdentifier;
        string[] targets = string.IsNullOrEmpty(user) ? [] : [Target.User(user)];
        lock (_lock)
            return Task.WhenAll(targets.Append(Target.All).Append(Target.Connection(id)).Select(target => Add(client, target)));
    }

    public Task RemoveAsync(Client client)
    {
        lock (_lock)
            return Task.WhenAll(client.Targets.ToArray().Select(target => Remove(client, target)));
    }

    /// <summary>
    /// Adds a client to a group, or removes it. After a join, the task completes when all nodes send the group's messages here.
    /// </summary>
    public Task ChangeGroupAsync(EnvelopeKind change, Client client, string group)
    {
        lock (_lock)
        {
            var hasDisconnected = client.Targets.Count == 0;
            return change == EnvelopeKind.JoinGroup && !hasDisconnected ? Add(client, group) : Remove(client, group);
        }
    }

    /// <summary>Queues a message for a target's connections, each with <see cref="Client.QueueAsync"/>.</summary>
    public Task QueueAsync(string target, SerializedHubMessage message, IReadOnlyList<string> excluded)
    {
        if (!_byTarget.TryGetValue(target, out var receivers))
            return Task.CompletedTask;

        List<Task>? waiting = null;
        foreach (var (id, client) in receivers.Clients)
        {
            if (!excluded.Contains(id) && client.QueueAsync(message) is { IsCompletedSuccessfully: false } write)
                (waiting ??= []).Add(write);
        }

        return waiting is null ? Task.CompletedTask : Task.WhenAll(waiting);
    }

    private Task Add(Client client, string target)
    {
        var receivers = _byTarget.GetOrAdd(target, static _ => new Receivers());
        receivers.Clients[client.Connection.ConnectionId] = client;
        client.Targets.Add(target);
        return receivers.Registered is { IsFaulted: false } earlier ? earlier : receivers.Registered = backplane.RegisterAsync(target);
    }

    private Task Remove(Client client, string target)
    {
        if (!client.Targets.Remove(target))
            return Task.CompletedTask;

        var clients = _byTarget[target].Clients;
        clients.TryRemove(client.Connection.ConnectionId, out _);
        return clients.IsEmpty && _byTarget.TryRemove(target, out _) ? backplane.UnregisterAsync(target) : Task.CompletedTask;
    }

    private sealed class Receivers
    {
        /// <summary>The clients by connection id. The capacity is 1, because most targets have one connection.</summary>
        public ConcurrentDictionary<string, Client> Clients { get; } = new(concurrencyLevel: 1, capacity: 1);

        public Task? Registered { get; set; }
    }
}
