using HyperToken.FanOut;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer.Channels;
using HyperToken.Overlay.Wire;
using HyperToken.Runtime;

namespace HyperToken.Actors;

/// <summary>
/// One user of a channel at this peer: see <see cref="SeatKind"/>. Each gets the others' broadcasts too. Any thread may call it.
/// </summary>
/// <param name="name">The channel's name.</param>
/// <param name="kind">The user.</param>
/// <param name="requester">Reaches the peer's actor.</param>
/// <param name="refusal">Returns why the peer takes no broadcasts now, or null.</param>
internal sealed class ChannelSeat(string name, SeatKind kind, PeerRequester requester, Func<Exception?> refusal) : IAsyncDisposable
{
    private readonly CancellationTokenSource _left = new();
    private readonly Lock _lock = new();
    private volatile ChannelHost? _host;
    private Task<int>? _leaving;

    public string Name => name;

    public ChannelId Id { get; } = ChannelId.Of(name);

    public SeatKind Kind => kind;

    public bool IsApplication => kind == SeatKind.Application;

    /// <summary>Judges all of the channel's broadcasts at this peer, while the seat lasts.</summary>
    public ApplicationValidator<EnvelopeBody>? Validator { get; init; }

    /// <summary>Get the channel's messages and the reports of losses. For the peer's actor alone, once the join has begun.</summary>
    public required Subscribers Subscribers { get; init; }

    /// <summary>Gets the messages that only take a number of their origin, if this seat restores the order.</summary>
    public Action<EnvelopeBody>? OnSkipped { get; init; }

    public TaskCompletionSource Joined { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Is cancelled when the seat begins to leave.</summary>
    public CancellationToken Left => _left.Token;

    /// <summary>Is set by the peer's actor before <see cref="Joined"/> completes.</summary>
    public ChannelHost? Host
    {
        get => _host;
        set => _host = value;
    }

    /// <summary>Queues a broadcast, once the channel's validator has accepted it.</summary>
    public Task<TResult> PublishAsync<TResult>(Publication<TResult> publication)
    {
        publication.Token = this;
        if (!InternalMessageTypes.IsForApplication(publication.Type, publication.ClientId))
            publication.Fail(new ArgumentException($"The type '{publication.Type}' is reserved."));
        else if ((RefusalIfLeft() ?? refusal()) is { } cause)
            publication.Fail(cause);
        else
            _host!.Submit(publication);

        return publication.Task;
    }

    /// <summary>Queues a message that peers send for themselves. No validator sees it.</summary>
    public Task<TResult> PublishInternalAsync<TResult>(Publication<TResult> publication)
    {
        _host!.Queue.Add(publication);
        return publication.Task;
    }

    public async Task<MembersListed> ListMembersAsync(CancellationToken stop)
    {
        if (RefusalIfLeft() is { } cause)
            throw cause;

        return await requester.AskAsync<MembersListed>(new ChannelProtocol.ListMembers(this)).WaitAsync(stop).ConfigureAwait(false);
    }

    /// <summary>Completes when other peers have this peer's last messages, or make no progress with them.</summary>
    /// <returns>The number of messages that were given up.</returns>
    /// <exception cref="PeerUnavailableException">The peer has stopped or crashed first.</exception>
    public Task<int> LeaveAsync()
    {
        lock (_lock)
            return _leaving ??= LeaveOnceAsync();
    }

    /// <summary>Leaves, and never throws: a peer that has stopped is in the channel no longer.</summary>
    public async ValueTask DisposeAsync() => await ((Task)LeaveAsync()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    public Exception? RefusalIfLeft() =>
        requester.Stopped.IsCancellationRequested ? requester.StoppedException()
        : Left.IsCancellationRequested ? new ObjectDisposedException(objectName: null, $"This peer has left the channel '{name}'.")
        : null;

    private async Task<int> LeaveOnceAsync()
    {
        _left.Cancel();
        var left = await requester.AskAsync<ChannelLeft>(new ChannelProtocol.Leave(this), Timeout.InfiniteTimeSpan).ConfigureAwait(false);
        return left.Unconfirmed;
    }
}
