using Google.Protobuf;
using HyperToken.Messaging.Wire;

namespace HyperToken.Messaging.Log;

/// <summary>
/// Publishes an outside peer's messages to one durable topic. Only members talk to replicas, so it asks a member, its proxy, to publish
/// them. One batch is under way at a time, which keeps their order.
/// </summary>
internal sealed class ProxyClient(LogContext context, string topic, LogPartners partners, LogRequests requests)
{
    /// <summary>Each result may have a reason, and that many of those fit into the smallest frame.</summary>
    private const int MaxBatch = 128;

    /// <summary>Room for the fields around a payload.</summary>
    private const int CallOverhead = 16;

    private const string NoProxy = "this peer reaches no member of the cluster that stays. Let it join through one";

    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    private readonly LinkedList<(IDurableCall Call, Instant Deadline)> _waiting = [];
    private (IDurableCall Call, Instant Deadline)[] _sent = [];
    private LogPeer? _proxy;
    private LogPeer? _leaving;
    private Instant _retryAt;

    private int MaxCallBytes => context.PeerSettings.Broadcast.MaxFramePayloadBytes;

    public void Add(IDurableCall call)
    {
        if (call.Object.Payload.Length > MaxCallBytes)
            Refuse(call, $"a peer outside the cluster can publish at most {MaxCallBytes} bytes to it (hypertoken.max-frame)");
        else if (_waiting.Count - context.Publish.MaxWaiting >= DurablePublisher.BurstCapacity)
            Refuse(call, "too many earlier messages wait for their copies");
        else
            _waiting.AddLast((call, context.Now + context.Publish.MaxWait));
    }

    public void Advance()
    {
        while (_waiting.First?.Value is ({ } call, var deadline) && context.IsDueElseSchedule(deadline))
        {
            _waiting.RemoveFirst();
            Refuse(call, _sent is [] ? NoProxy : "earlier messages wait for their copies");
        }

        if (_waiting.Count == 0 || _sent is not [] || !context.IsDueElseSchedule(_retryAt))
            return;

        _proxy = _proxy is { IsLinked: true, IsSilent: false } ? _proxy : ChooseProxy();
        if (_proxy is null)
            Redial();
        else
            Send(_proxy);
    }

    /// <summary>Fails all open calls, because this peer stops.</summary>
    public void Close()
    {
        foreach (var (call, _) in _waiting)
            context.Host.OnPublishEnded(call, DurableOutcome.Stopped, "The peer has stopped. The message was not published.");

        _waiting.Clear();
        EndSent(DurableOutcome.Stopped, "The peer has stopped before the message had enough copies. It may still be delivered.");
    }

    private static ProxyCall Write(IDurableCall call) => new()
    {
        Payload = UnsafeByteOperations.UnsafeWrap(call.Object.Payload),
        Files = (uint)(call.InFiles?.Copies ?? 0),
        LimitMillis = (uint)(call.InFiles?.Limit.TotalMilliseconds ?? 0),
    };

    private LogPeer? ChooseProxy() => partners.KnownPeers
        .Where(peer => peer.IsLinked && peer.Abilities.HasFlag(MessagingWire.DurableProxy))
        .MinBy(peer => (peer == _leaving, peer.IsSilent, !peer.LatestLink!.DurableTopics.Contains(topic)));

    private void Redial()
    {
        _retryAt = context.Now + RetryInterval;
        context.WakeAt(_retryAt);
        foreach (var contact in context.Announced.Proxies)
            context.Output.Connect(contact);
    }

    private void Send(LogPeer proxy)
    {
        _sent = TakeBatch();
        if (_sent is [])
            return;

        var timeout = context.Publish.MaxWait + _sent.Max(each => each.Call.InFiles?.Limit ?? DurablePublisher.CopyTimeout);
        var request = new ProxyCalls { Topic = topic, Calls = { _sent.Select(each => Write(each.Call)) } };
        requests.Ask(proxy, new LogMessage { ProxyCalls = request }, answer => OnAnswer(proxy, answer?.ProxyResults), extraTime: timeout);
    }

    private (IDurableCall Call, Instant Deadline)[] TakeBatch()
    {
        var batch = new List<(IDurableCall Call, Instant Deadline)>();
        var bytes = 0;
        while (batch.Count < MaxBatch && _waiting.First?.Value is ({ } call, var deadline))
        {
            bytes += call.Object.Payload.Length + CallOverhead;
            if (batch.Count > 0 && bytes > context.MaxPageBytes)
                break;

            _waiting.RemoveFirst();
            if (call.IsCancelled)
                context.Host.OnPublishEnded(call, DurableOutcome.Cancelled, reason: "");
            else
                batch.Add((call, deadline));
        }

        return [.. batch];
    }

    private void OnAnswer(LogPeer proxy, ProxyResults? answer)
    {
        if (answer is { Results.Count: 0 })
            TryAnotherThan(proxy);
        else if (answer?.Results.Count == _sent.Length)
            EndSent(answer);
        else
            EndSent(DurableOutcome.TimedOut, "The member that publishes it has not answered. The message may still be delivered.");
    }

    private void TryAnotherThan(LogPeer leaving)
    {
        foreach (var each in _sent.Reverse())
            _waiting.AddFirst(each);

        _sent = [];
        _proxy = null;
        _leaving = leaving;
        Redial();
    }

    private void EndSent(ProxyResults answer)
    {
        foreach (var ((call, _), result) in _sent.Zip(answer.Results))
        {
            call.OtherCopies = (int)Math.Min(result.Copies, LogFrame.MaxReplicas);
            var outcome = Enum.IsDefined((DurableOutcome)result.Outcome) ? (DurableOutcome)result.Outcome : DurableOutcome.TimedOut;
            context.Host.OnPublishEnded(call, outcome, result.Reason);
        }

        _sent = [];
    }

    private void EndSent(DurableOutcome outcome, string reason)
    {
        foreach (var (call, _) in _sent)
            context.Host.OnPublishEnded(call, outcome, reason);

        _sent = [];
    }

    private void Refuse(IDurableCall call, string obstacle) =>
        context.Host.OnPublishEnded(call, DurableOutcome.Refused, $"The durable topic '{topic}' refuses the message: {obstacle}.");
}
