using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Relaying;

/// <summary>Carries out requests to erase a room, and waits until all running relays have removed it from their folders.</summary>
internal sealed class RoomEraser(RoomEnds ends, RoomArchive archive, RemoteRelayList relays, RoomChannel channel, RelayStartup start)
{
    private const int MaxRequests = 1000;

    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(2);

    private readonly Dictionary<ulong, Request> _requests = [];

    public bool HasRequests => _requests.Count > 0;

    /// <param name="code">The room.</param>
    /// <param name="onEnded">Gets null, or a sentence that says what is left to do.</param>
    /// <param name="now">The current time.</param>
    public void Erase(string code, Action<string?> onEnded, Instant now)
    {
        if (_requests.Count == MaxRequests)
            onEnded($"The room was not erased, because {MaxRequests} others are being erased. Try again.");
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
            request.OnEnded(obstacle);
        }
    }

    public void OnRequest(RemoteRelay from, RoomMessage message, Instant now) => archive.AfterErasure(
        message.Room, at => channel.Send(from, new RoomMessage { Room = message.Room, Number = message.Number, Erased = true }, at), now);

    public void OnResponse(RemoteRelay from, RoomMessage message) => _requests.GetValueOrDefault(message.Number)?.ConfirmedBy.Add(from);

    private void Ask(ulong number, Request request, Instant now)
    {
        if (!request.HasBegun)
            ends.AddErasure(RoomEnds.IdOf(request.Code), now);

        request.AskAt = now + RetryInterval;
        archive.AfterErasure(request.Code, _ => request.IsSaved = true, now);
        var message = new RoomMessage { Room = request.Code, Number = number, Erase = true };
        channel.Send(relays.All.Except(request.ConfirmedBy).Where(relay => relay.PlacesRooms == true), message, now);
    }

    private string? FindObstacle(Request request) =>
        !request.HasBegun ? "The room was not erased, because this relay is still starting. Try again."
        : start.IsJoining ? "The room is erased only here so far, because this relay has not joined its network. Try again when it has."
        : !request.IsSaved ? "The room is erased in memory, but this relay cannot write to its folder. It keeps trying."
        : relays.All.Except(request.ConfirmedBy).Count() is > 0 and var silent
            ? $"The room is erased here, but {silent} of {relays.Count} other relays have not confirmed that. "
                + "They may run a version up to 0.2.0-alpha.0.1262, or their disks may fail. Try again when that is mended."
        : null;

    private sealed record Request(string Code, Action<string?> OnEnded, Instant Deadline)
    {
        public HashSet<RemoteRelay> ConfirmedBy { get; } = [];

        public Instant AskAt { get; set; }

        public bool HasBegun => AskAt > Instant.Zero;

        public bool IsSaved { get; set; }
    }
}
