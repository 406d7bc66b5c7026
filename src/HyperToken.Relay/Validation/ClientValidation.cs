using System.Text.Json;
using Akka.Actor;
using HyperToken.Overlay;
using HyperToken.Relay.Clients;
using HyperToken.Relay.Rooms;
using HyperToken.Rooms.Clients;
using HyperToken.Rooms.Relaying;
using Microsoft.AspNetCore.Http;

namespace HyperToken.Relay.Validation;

/// <summary>
/// Fetches each <see cref="Submission"/> of one client from the relay's actor, and returns it with its verdicts. It runs in that client's
/// read loop, so the client's further messages wait in its socket, in order, and no other client waits.
/// </summary>
internal sealed class ClientValidation(SharedRelayState shared, IActorRef relay, ClientConnection connection, HttpContext http)
{
    /// <summary>Each refused broadcast costs the room a <see cref="Placeholder"/>, and the rate limit counts a batch only once.</summary>
    private const int MaxRefusalsPerSecond = 100;

    private static readonly TimeSpan RoomPollInterval = TimeSpan.FromMilliseconds(50);

    private readonly ValidatorCaller _caller = new(shared, connection.Aborted);
    private TokenBucket _refusals = new(MaxRefusalsPerSecond, TimeSpan.FromSeconds(1) / MaxRefusalsPerSecond);

    /// <summary>Whether <see cref="ValidateAsync"/> has to follow a message.</summary>
    public bool Concerns(ClientMessage message) => Submission.MayResultFrom(message, usesJsModule: connection.ModuleVersion > 0);

    /// <summary>Validates the message that the actor was sent last, if the relay holds it back.</summary>
    /// <exception cref="OperationCanceledException">The connection was aborted.</exception>
    public async Task ValidateAsync()
    {
        if (await FetchAsync().ConfigureAwait(false) is not { } submission)
            return;

        connection.KeepAlive.IsReaderBusy = true;
        try
        {
            if (submission is WriteSubmission writes)
                await JudgeAsync(writes).ConfigureAwait(false);
            else if (submission is ChannelSubmission inChannel)
                await JudgeAsync(submission, [inChannel.Broadcast], inChannel.Request.Name).ConfigureAwait(false);
            else
                await JudgeAsync(submission, ((BroadcastSubmission)submission).Broadcasts, channel: null).ConfigureAwait(false);
        }
        finally
        {
            connection.KeepAlive.IsReaderBusy = false;
        }

        relay.Tell(new RelayMessages.Validated(connection, submission), ActorRefs.NoSender);
    }

    private static JsonElement? ValueOf(string json) => json.Length == 0 ? null : RoomSession.Parse(json);

    private async Task<Submission?> FetchAsync()
    {
        while (true)
        {
            var response = new TaskCompletionSource<RelayMessages.Fetched>(TaskCreationOptions.RunContinuationsAsynchronously);
            relay.Tell(new RelayMessages.FetchSubmission(connection, response), ActorRefs.NoSender);
            var fetched = await response.Task.WaitAsync(connection.Aborted).ConfigureAwait(false);
            if (!fetched.WaitsForRoom)
                return fetched.Submission;

            await Task.Delay(RoomPollInterval, connection.Aborted).ConfigureAwait(false);
        }
    }

    private async Task JudgeAsync(WriteSubmission submission)
    {
        foreach (var write in submission.Writes)
        {
            connection.Aborted.ThrowIfCancellationRequested();
            var request = new ValidationRequest
            {
                Code = submission.Room,
                User = http.User,
                From = submission.From,
                Key = write.Entry.Key,
                Value = ValueOf(write.Entry.Value),
                CurrentValue = ValueOf(write.CurrentValue),
            };
            write.Verdict = await _caller.JudgeAsync(request).ConfigureAwait(false);
        }
    }

    private async Task JudgeAsync(Submission submission, IReadOnlyList<SubmittedBroadcast> broadcasts, string? channel)
    {
        foreach (var broadcast in broadcasts)
        {
            connection.Aborted.ThrowIfCancellationRequested();
            var request = new ValidationRequest
            {
                Code = submission.Room,
                User = http.User,
                From = submission.From,
                Channel = channel,
                Type = broadcast.Type,
                Payload = broadcast.Payload,
                Message = broadcast.Json,
            };
            if (broadcast.Verdict is null)
                broadcast.Verdict = await _caller.JudgeAsync(request).ConfigureAwait(false);
            else
                shared.Counters.Count(ValidationOutcome.Rejected);

            if (!broadcast.IsAccepted)
                await PaceRefusalAsync().ConfigureAwait(false);
        }
    }

    private Task PaceRefusalAsync()
    {
        var now = shared.Clock.Now;
        var wait = _refusals.NextTokenAt - now;
        _refusals.Take(1, now);
        return wait > TimeSpan.Zero ? Task.Delay(wait, connection.Aborted) : Task.CompletedTask;
    }
}
