using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using HyperToken.Actors;
using HyperToken.FanOut;
using HyperToken.Messaging.Payloads;
using HyperToken.Node.Reporting;
using HyperToken.Node.Streams;
using HyperToken.Node.Transient;
using HyperToken.Node.Up.Input;
using HyperToken.Overlay.Broadcast.Packs;
using HyperToken.Overlay.Peer;
using HyperToken.Storage;
using HyperToken.TopicHosts;

namespace HyperToken.Node.Messages;

/// <summary>One run of <c>publish</c>. It succeeds only if other peers have reported each message.</summary>
/// <param name="format">Turns texts into broadcasts.</param>
/// <param name="text">The only text, or null for the lines of standard input.</param>
/// <param name="output">Standard output.</param>
/// <param name="error">Standard error.</param>
internal sealed class PublishRun(MessageFormatter format, string? text, EventWriter output, TextWriter error)
{
    private const int MaxOpenBatches = 32;

    /// <summary>A batch's time-out runs while it waits behind the others, so a slow uplink must be able to send them all in time.</summary>
    private const int MaxOpenBytes = 256 << 10;

    /// <summary>A count ends sooner unless no peer answers.</summary>
    private static readonly TimeSpan CountTimeout = TimeSpan.FromSeconds(10);

    /// <summary>How long a batch waits for a further line.</summary>
    private static readonly TimeSpan Linger = TimeSpan.FromMilliseconds(5);

    private readonly Lock _errorLock = new();
    private int _published;
    private ReachKnown? _lowestReach;
    private bool _hasFailed;
    private ChannelSeat? _seat;

    /// <summary>The name of the channel for the lines, or null for the whole network.</summary>
    public string? Channel { get; init; }

    /// <returns>An <see cref="ExitCode"/>.</returns>
    public async Task<int> RunAsync(HyperTokenPeer peer, CancellationToken stop)
    {
        await using var seat = await TransientPeer.JoinChannelAsync(peer, Channel, recipient: null, stop);
        _seat = seat;

        // Each batch reports its result as soon as the earlier ones have, also while the input pauses.
        Queue<(Task Finished, int Bytes)> open = [];
        var latest = Task.CompletedTask;
        var maxOpen = Math.Clamp(peer.Settings.Publish.MaxWaiting, 1, MaxOpenBatches);
        await foreach (var batch in ReadBatchesAsync(peer, stop))
        {
            while (open.Count >= maxOpen || (open.Count > 0 && batch.Bytes + open.Sum(each => each.Bytes) > MaxOpenBytes))
                await open.Dequeue().Finished;

            latest = FinishAsync(batch, PublishAsync(peer, batch), previous: latest, stop);
            open.Enqueue((latest, batch.Bytes));
        }

        await Task.WhenAll(open.Select(each => each.Finished));
        stop.ThrowIfCancellationRequested();
        if (_published > 0 || !_hasFailed)
        {
            output.Report(new PublishedEvent(_published, format.Topic, _lowestReach?.Reached ?? 0, _lowestReach?.IsComplete ?? true)
            {
                Channel = Channel,
            });
        }

        return _hasFailed ? ExitCode.Failure : ExitCode.Success;
    }

    private async IAsyncEnumerable<PublishBatch> ReadBatchesAsync(HyperTokenPeer peer, [EnumeratorCancellation] CancellationToken stop)
    {
        var maxPayload = peer.Settings.Peer.Broadcast.MaxPayloadBytes;
        var write = format.CreateWriter(peer.Extension.System);
        var lines = text is null ? new LineReader(StandardStreams.OpenInput(), maxPayload) : null;
        PublishBatch? batch = null;
        for (var number = 1; ; number++)
        {
            var reading = lines?.ReadAsync(Fail, stop).AsTask() ?? Task.FromResult(number == 1 ? text : null);
            if (batch is not null && !reading.IsCompleted && await Task.WhenAny(reading, Task.Delay(Linger, stop)) != reading)
            {
                yield return batch;
                batch = null;
            }

            if (await reading is not { } next)
                break;

            if (format.FindMistake(next) is { } mistake)
            {
                Fail($"message {number} was not published: {mistake}.");
                continue;
            }

            var payload = write(next);
            if (batch?.HasRoomFor(number, payload) == false)
            {
                yield return batch;
                batch = null;
            }

            batch ??= new PublishBatch(number, Math.Min(Pack.MaxMessageBytes, maxPayload))
            {
                Durable = format.Topic is { } topic ? peer.Node.Routes.Of(topic).Durable : null,
            };
            batch.Add(payload);
        }

        if (batch is not null)
            yield return batch;
    }

    private async Task<ReachKnown> PublishAsync(HyperTokenPeer peer, PublishBatch batch)
    {
        var last = batch.Payloads[^1];
        var counted = new AcknowledgedPublication(format.BroadcastType, last, peer.Sender.CapReachTimeout(CountTimeout))
        {
            Batch = batch.Payloads,
        };
        if (_seat is not null)
            return await PublishInChannelAsync(_seat, counted);
        if (batch.Durable is not { } durable)
            return await BroadcastAsync();

        var own = new OwnObject(format.Topic!, Original: default, last);
        return await DurablePublication.CountAsync(
            durable, own, BroadcastAsync, new PublishCounts(), publication => peer.Log.PublishAsync(publication, peer.Node));

        Task<ReachKnown> BroadcastAsync() => peer.Sender.PublishAsync(counted);
    }

    /// <summary>This leaf's carrier has every message, even in an empty channel. So it alone counts only if it is a member.</summary>
    private static async Task<ReachKnown> PublishInChannelAsync(ChannelSeat seat, AcknowledgedPublication publication)
    {
        var reach = await seat.PublishAsync(publication);
        return reach.Reached != 1 || (await seat.ListMembersAsync(CancellationToken.None)).IsCarrierMember
            ? reach
            : reach with { Reached = 0 };
    }

    private async Task FinishAsync(PublishBatch batch, Task<ReachKnown> counting, Task previous, CancellationToken stop)
    {
        await previous.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        try
        {
            var reach = await counting.WaitAsync(stop);
            if (reach.Reached == 0)
            {
                Fail($"no other {(Channel is null ? "peer" : $"member of the channel '{Channel}'")} is known to have {batch.Name}.");
                return;
            }

            _published += batch.Payloads.Count;
            if (_lowestReach is null || reach.Reached < _lowestReach.Reached)
                _lowestReach = reach;
        }
        catch (Exception refused) when (refused is PeerBusyException or ArgumentException or LogFileException)
        {
            Fail($"{batch.Name} {(batch.Payloads.Count == 1 ? "was" : "were")} not published: {refused.Message}");
        }
        catch (Exception unknown) when (unknown is TimeoutException or PeerUnavailableException)
        {
            Fail($"{batch.Name} may be lost: {unknown.Message}");
        }
    }

    private void Fail(string problem)
    {
        lock (_errorLock)
        {
            _hasFailed = true;
            error.WriteLine($"hypertoken: {Printable.Of(problem)}");
        }
    }
}

/// <summary>Other peers have the messages of <c>publish</c>.</summary>
/// <param name="Messages">The number of messages that other peers are known to have.</param>
/// <param name="Topic">Their topic; null for lines.</param>
/// <param name="Peers">The lowest number of other peers that are known to have one of them.</param>
/// <param name="IsCounted">Whether that count has finished. Otherwise more peers may have the message.</param>
internal sealed record PublishedEvent(
    int Messages, [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Topic, long Peers, bool IsCounted)
    : ProgramEvent("published")
{
    /// <summary>The name of their channel, or null. <see cref="Peers"/> then counts its members and its carriers.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Channel { get; init; }

    public override IEnumerable<string> ToLines()
    {
        var what = Topic is null ? NumberFormatter.Count(Messages, "line") : $"{NumberFormatter.Count(Messages, "message")} for {Topic}";
        var peers = NumberFormatter.Count(int.CreateSaturating(Peers), "peer");
        var where = Channel is null ? "" : $" in the channel '{Channel}', carriers included";
        return [Messages == 0 ? "the input has no line to publish" : $"{what} reached {(IsCounted ? "" : "at least ")}{peers}{where}"];
    }
}
