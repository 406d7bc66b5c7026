using HyperToken.Common;
using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast.Validation;
using HyperToken.Overlay.Identity;
using HyperToken.Runtime;
using HyperToken.Storage;

namespace HyperToken.Actors;

/// <summary>Begins and ends a peer's bans, and saves them outside its actor. Any thread may call it.</summary>
/// <param name="requester">Reaches the peer's actor, which alone changes the bans.</param>
/// <param name="memory">Has the bans.</param>
/// <param name="file">Null if the peer has no file of bans.</param>
/// <param name="clock">Turns the ends of bans into dates.</param>
internal sealed class PeerBans(PeerRequester requester, PeerMemory memory, BanFile? file, PeerClock clock)
{
    private readonly Lock _lock = new();
    private HashSet<PeerId>? _nextBatch;
    private Task _saving = Task.CompletedTask;

    /// <summary>Reads the bans that still hold.</summary>
    /// <exception cref="BanFileException">The file is damaged, or cannot be read.</exception>
    public static BanList Load(BanFile? file, PeerId self, PeerClock clock)
    {
        var now = clock.Now;
        var date = now.ToDate(clock.TimeOrigin);
        return (file?.Read() ?? []).Where(ban => ban.Value > date && ban.Key != self).Aggregate(
            BanList.Empty, (bans, ban) => bans.With(ban.Key, now + Durations.Shorter(ban.Value - date, BanList.MaxDuration), now)!);
    }

    public async Task BanAsync(PeerId peer, TimeSpan duration)
    {
        await requester.AskAsync<PeerRequests.Done>(new PeerRequests.Ban(peer, duration)).ConfigureAwait(false);
        await SaveAsync(peer).ConfigureAwait(false);
    }

    public async Task<bool> UnbanAsync(PeerId peer)
    {
        var wasBanned = await requester.AskAsync<bool>(new PeerRequests.Unban(peer)).ConfigureAwait(false);
        await SaveAsync(peer).ConfigureAwait(false);
        return wasBanned;
    }

    /// <summary>The changes that come during one write share the next.</summary>
    private Task SaveAsync(PeerId peer)
    {
        if (file is null)
            return Task.CompletedTask;

        lock (_lock)
        {
            if (_nextBatch is null)
            {
                _nextBatch = [];
                _saving = _saving.ContinueWith(_ => SaveNextBatch(file), TaskScheduler.Default);
            }

            _nextBatch.Add(peer);
            return _saving;
        }
    }

    /// <summary>Saves what holds now, and not what was asked for: two calls about one peer may get here in either order.</summary>
    private void SaveNextBatch(BanFile target)
    {
        HashSet<PeerId> batch;
        lock (_lock)
        {
            batch = _nextBatch!;
            _nextBatch = null;
        }

        var bans = memory.Bans;
        try
        {
            target.Change(batch.Select(peer => (peer, EndOf(peer, bans))));
        }
        catch (BanFileException failure)
        {
            throw new BanFileException(
                $"The change holds only until this peer stops. {failure.Message} "
                + $"To use another file, set hypertoken.bans-file (--bans); '{BanFile.Off}' is none.",
                failure);
        }
    }

    private DateTimeOffset? EndOf(PeerId peer, BanList bans) =>
        bans.Contains(peer, clock.Now) ? bans.EndOf(peer).ToDate(clock.TimeOrigin) : null;
}
