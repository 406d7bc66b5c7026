using HyperToken.Actors;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer.Channels;

namespace HyperToken.Facade;

/// <summary>
/// Asks the members of a channel one after another, until one answers. A member that is silent may only be slow, so it stays asked while
/// the next one is.
/// </summary>
internal static class MemberAsking
{
    /// <summary>The wait doubles for each silent member, so that a large answer is not sent many times.</summary>
    private static readonly TimeSpan FirstWait = TimeSpan.FromSeconds(2);

    public static async Task<TAnswer> AskAsync<TAnswer>(
        HyperTokenPeer peer, ChannelSeat seat, string type, ReadOnlyMemory<byte> payload, TimeSpan? timeout, CancellationToken stop,
        string? clientId = null)
    {
        var limit = PeerAsking.TimeoutOf(peer, timeout);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop);
        ended.CancelAfter(limit);

        // To a relay's page, the application of the relay's own peer is a member like any other, and the nearest.
        var own = seat.IsApplication ? null : peer.Requests.Handlers.Find(type, seat.Id);
        try
        {
            var members = own is null
                ? await ListAsync(seat, ended.Token).ConfigureAwait(false)
                : [peer.Id, .. (await seat.ListMembersAsync(ended.Token).ConfigureAwait(false)).Members];
            if (members.Count == 0)
                throw new RequestException(RequestFailure.NoRoute, $"No other member of the channel '{seat.Name}' was found.");

            return await AskInTurnAsync(new Queue<PeerId>(members), Ask, seat.Name, ended.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            throw new RequestException(
                RequestFailure.TimedOut, $"No member of the channel '{seat.Name}' has answered '{type}' within {limit.TotalSeconds} s.");
        }
        finally
        {
            await ended.CancelAsync().ConfigureAwait(false);
        }

        async Task<TAnswer> Ask(PeerId member) =>
            PeerAsking.ReadAnswer<TAnswer>(peer, await Send(member).ConfigureAwait(false), $"peer {member.ShortId}", type);

        Task<ReadOnlyMemory<byte>> Send(PeerId member) => own is not null && member == peer.Id
            ? OwnHandler.AskAsync(peer.Requests.Handlers, own, new(member, type, payload, limit) { Channel = seat.Id, ClientId = clientId })
            : peer.Requests.AskAsync(member, type, payload, limit, ended.Token, seat.Id, clientId);
    }

    /// <summary>Returns other members, or none only if the peer is known to be alone.</summary>
    public static async Task<IReadOnlyList<PeerId>> FindMembersAsync(HyperTokenPeer peer, ChannelSeat seat, CancellationToken stop)
    {
        var limit = PeerAsking.TimeoutOf(peer, timeout: null);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop);
        ended.CancelAfter(limit);
        try
        {
            return await ListAsync(seat, ended.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            throw new RequestException(
                RequestFailure.TimedOut, $"This peer has not reached the channel '{seat.Name}' within {limit.TotalSeconds} s.");
        }
    }

    private static async Task<IReadOnlyList<PeerId>> ListAsync(ChannelSeat seat, CancellationToken stop)
    {
        while (true)
        {
            var listed = await seat.ListMembersAsync(stop).ConfigureAwait(false);
            if (!listed.IsInconclusive)
                return listed.Members;

            await Task.Delay(MembersListed.RetryPause, stop).ConfigureAwait(false);
        }
    }

    private static async Task<TAnswer> AskInTurnAsync<TAnswer>(
        Queue<PeerId> members, Func<PeerId, Task<TAnswer>> ask, string channel, CancellationToken stop)
    {
        List<Task<TAnswer>> open = [];
        var wait = FirstWait;
        while (true)
        {
            if (members.TryDequeue(out var member))
                open.Add(ask(member));

            var first = Task.WhenAny(open);
            await ((Task)first).WaitAsync(members.Count > 0 ? wait : Timeout.InfiniteTimeSpan, stop)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            stop.ThrowIfCancellationRequested();
            if (!first.IsCompleted)
            {
                wait *= 2;
                continue;
            }

            var call = await first.ConfigureAwait(false);
            open.Remove(call);
            if (call.Exception?.InnerException is not RequestException failure)
                return await call.ConfigureAwait(false);
            if (open.Count + members.Count == 0)
                throw new RequestException(failure.Failure, $"No member of '{channel}' has answered. {failure.Message}", failure);
        }
    }
}
