using HyperToken.Rooms.Wire;

namespace HyperToken.Rooms.Relaying;

/// <summary>Carries out requests to erase a room, and waits until all running relays have removed it from their folders.</summary>
internal sealed class RoomEraser(
    RoomEnds ends, ObsoleteStates obsolete, RoomArchive archive, RemoteRelayList relays, MissingRelays missing, UnmetRelays unmet,
    RoomChannel channel, RelayStartup start)
{
    private const int MaxRequests = 1000;

    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(2);

    private readonly Dictionary<ulong, Request> _requests = [];

    public bool HasRequests => _requests.Count > 0;

    public void Erase(string code, Action<Erasure> onEnded, Instant now)
    {
        if (_requests.Count == MaxRequests)
            onEnded(new Erasure { Obstacle = $"The room was not erased, because {MaxRequests} others are being erased. Try again." });
        else
            _requests.Add(channel.NextNumber(now), new Request(code, onEnded, now + Timeout));
    }

    public void Tick(Instant now)
    {
        foreach (var (number, request) in _requests)
        {
            // A relay that has just started knows neither the others, nor earlier erasures of this room.
            if (!start.IsSynchronizing && now >= request.AskAt)
                Ask(number, request, now);

            var obstacle = FindObstacle(request);
            if (obstacle is not null && now < request.Deadline)
                continue;

            _requests.Remove(number);
            request.OnEnded(obstacle is null ? Conclude(request) : new Erasure { Obstacle = obstacle });
        }
    }

    public void OnRequest(RemoteRelay from, RoomMessage message, Instant now)
    {
        var code = message.Room;
        archive.AfterErasure(code, Confirm, now);

        void Confirm(Instant at) =>
            channel.Send(from, new RoomMessage { Room = code, Number = message.Number, Erased = true, HadRoom = HadRoom(code) }, at);
    }

    public void OnResponse(RemoteRelay from, RoomMessage message) =>
        _requests.GetValueOrDefault(message.Number)?.Responses.TryAdd(from, message.HadRoom);

    private bool HadRoom(string code) => obsolete.HasErased(RoomEnds.IdOf(code));

    private void Ask(ulong number, Request request, Instant now)
    {
        if (!request.HasBegun)
            ends.AddErasure(RoomEnds.IdOf(request.Code), now);

        request.AskAt = now + RetryInterval;
        archive.AfterErasure(request.Code, _ => request.IsSaved = true, now);
        var message = new RoomMessage { Room = request.Code, Number = number, Erase = true };
        channel.Send(Unconfirmed(request), message, now);
    }

    private IEnumerable<RemoteRelay> Unconfirmed(Request request) => relays.All.Except(request.Responses.Keys);

    private string? FindObstacle(Request request) =>
        !request.HasBegun ? "The room was not erased, because this relay is still starting. Try again."
        : start.IsJoining ? "The room is erased only here so far, because this relay has not joined its network. Try again when it has."
        : !request.IsSaved ? "The room is erased in memory, but this relay cannot write to its folder. It keeps trying."
        : Unconfirmed(request).Count() is > 0 and var silent
            ? $"The room is erased here, but {silent} of {relays.Count} other relays have not confirmed that. "
                + "Their disks may fail. Try again when that is mended."
        : null;

    private Erasure Conclude(Request request)
    {
        var silence = missing.DescribeSilence() ?? (unmet.MayExist || unmet.IsViewUnconfirmed ? UnmetRelays.Cause : null);
        var wasFound = HadRoom(request.Code) || request.Responses.ContainsValue(true);
        var cause = silence ?? (archive.HasFolder && missing.HasAnyStopped ? "a relay has stopped in the last minutes" : null);
        return new Erasure
        {
            WasFound = wasFound || silence is null ? wasFound : null,
            Warning = cause is null ? null : $"A copy may be left, because {cause}. A relay that is away erases it when it returns.",
        };
    }

    private sealed record Request(string Code, Action<Erasure> OnEnded, Instant Deadline)
    {
        /// <summary>The relays that have confirmed, and whether each had the room.</summary>
        public Dictionary<RemoteRelay, bool> Responses { get; } = [];

        public Instant AskAt { get; set; }

        public bool HasBegun => AskAt > Instant.Zero;

        public bool IsSaved { get; set; }
    }
}

/// <summary>The outcome of a request to erase a room.</summary>
internal sealed record Erasure
{
    /// <summary>A sentence that says what is left to do, or null if all running relays have confirmed the erasure.</summary>
    public string? Obstacle { get; init; }

    /// <summary>Whether any relay had the room. Null if none of those that have responded had it, but others may.</summary>
    public bool? WasFound { get; init; }

    /// <summary>A sentence about relays that could not be asked, or null.</summary>
    public string? Warning { get; init; }
}
