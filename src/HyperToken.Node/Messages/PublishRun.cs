using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using HyperToken.Actors;
using HyperToken.FanOut;
using HyperToken.Messaging.Payloads;
using HyperToken.Node.Reporting;
using HyperToken.Node.Streams;
using HyperToken.Node.Transient;
using HyperToken.Node.Up.Input;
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
    private const int MaxInFlight = 32;
    private const int MaxShortLength = 1 << 10;

    /// <summary>A count ends sooner unless a peer is silent.</summary>
    private static readonly TimeSpan CountTimeout = TimeSpan.FromSeconds(10);

    private readonly Queue<(int Number, Task<ReachKnown> Reach)> _inFlight = [];
    private int _texts;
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
        var write = format.CreateWriter(peer.Extension.System);
        await foreach (var next in ReadTextsAsync(peer, stop))
        {
            _texts++;
            if (format.FindMistake(next) is { } mistake)
            {
                Fail($"message {_texts} was not published: {mistake}.");
                continue;
            }

            _inFlight.Enqueue((_texts, PublishAsync(peer, write(next))));
            var limit = next.Length > MaxShortLength ? 1 : Math.Clamp(peer.Settings.Publish.MaxWaiting, 1, MaxInFlight);
            while (_inFlight.Count >= limit)
                await FinishOldestAsync(stop);
        }

        while (_inFlight.Count > 0)
            await FinishOldestAsync(stop);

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

    private async IAsyncEnumerable<string> ReadTextsAsync(HyperTokenPeer peer, [EnumeratorCancellation] CancellationToken stop)
    {
        if (text is not null)
        {
            yield return text;
            yield break;
        }

        var lines = new LineReader(StandardStreams.OpenInput(), peer.Settings.Peer.Broadcast.MaxPayloadBytes);
        while (await lines.ReadAsync(Fail, stop) is { } line)
            yield return line;
    }

    private async Task<ReachKnown> PublishAsync(HyperTokenPeer peer, byte[] payload)
    {
        var timeout = peer.Sender.CapReachTimeout(CountTimeout);
        if (_seat is not null)
            return await PublishInChannelAsync(_seat, new AcknowledgedPublication(format.BroadcastType, payload, timeout));
        if (format.Topic is not { } topic || peer.Node.Routes.Of(topic).Durable is not { } durable)
            return await BroadcastAsync();

        var own = new OwnObject(topic, Original: default, payload);
        return await DurablePublication.CountAsync(
            durable, own, BroadcastAsync, new PublishCounts(), publication => peer.Log.PublishAsync(publication, peer.Node));

        Task<ReachKnown> BroadcastAsync() => peer.BroadcastAcknowledgedAsync(format.BroadcastType, payload, timeout);
    }

    /// <summary>This leaf's carrier has every message, even in an empty channel. So it alone counts only if it is a member.</summary>
    private static async Task<ReachKnown> PublishInChannelAsync(ChannelSeat seat, AcknowledgedPublication publication)
    {
        var reach = await seat.PublishAsync(publication);
        return reach.Reached != 1 || (await seat.ListMembersAsync(CancellationToken.None)).IsCarrierMember
            ? reach
            : reach with { Reached = 0 };
    }

    private async Task FinishOldestAsync(CancellationToken stop)
    {
        var (number, counting) = _inFlight.Dequeue();
        try
        {
            var reach = await counting.WaitAsync(stop);
            if (reach.Reached == 0)
            {
                Fail($"no other {(Channel is null ? "peer" : $"member of the channel '{Channel}'")} is known to have message {number}.");
                return;
            }

            _published++;
            if (_lowestReach is null || reach.Reached < _lowestReach.Reached)
                _lowestReach = reach;
        }
        catch (Exception refused) when (refused is PeerBusyException or ArgumentException or LogFileException)
        {
            Fail($"message {number} was not published: {refused.Message}");
        }
        catch (Exception unknown) when (unknown is TimeoutException or PeerUnavailableException)
        {
            Fail($"message {number} may be lost: {unknown.Message}");
        }
    }

    private void Fail(string problem)
    {
        _hasFailed = true;
        error.WriteLine($"hypertoken: {Printable.Of(problem)}");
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
