using HyperToken.Messaging.Hosting;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Topics;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Overlay.Peer;

namespace HyperToken.Messaging.Tests;

/// <summary>Live, the parts of a node run on threads of their own, in orders that the simulator does not produce.</summary>
public sealed class TopicOutputTests
{
    [Fact]
    public void A_read_that_overtakes_its_broadcast_should_still_get_the_payload()
    {
        var host = new ManualHost();
        var node = new MessagingNode(new NodeSetup(new Contact(PeerId.Derive(1, 1)), new PeerSettings(), new LogSettings()), host);
        var log = node.CreateLog(host, store: null, new DurableMemory(), host.Now);
        node.Peer.StartLog();
        var topics = new ManualMailbox<TopicComponent>();
        var fromLog = new CallBuffer<TopicComponent>(() => topics);
        var output = new TopicOutput(node, fromLog);

        var message = new EnvelopeBody(PeerId.Derive(1, 2), 1, 1, 0, "order", "payload"u8.ToArray());
        var envelope = Envelope.FromWire(EnvelopeCodec.Encode(message));
        host.Messages.TryHold(envelope, envelope.OpenAll(), host.Now, out _);
        var answers = new List<byte[]>();
        output.ReadPayload(StreamId.Of(message.Origin, message.Incarnation), message.Sequence, payload => answers.Add(payload.ToArray()));
        output.Flush();
        host.Log.Run(log);

        host.Peer.Run(node.Peer);
        node.Peer.EndTurn();
        host.Log.Run(log);
        fromLog.Flush();
        topics.Run(null!);

        Assert.Equal(message.Payload.ToArray(), Assert.Single(answers));
    }

    private sealed class ManualMailbox<TPart> : IMailbox<TPart>
    {
        private readonly List<Action<TPart>> _calls = [];

        public void Post(params IReadOnlyList<Action<TPart>> calls) => _calls.AddRange(calls);

        public void Run(TPart part)
        {
            _calls.ForEach(call => call(part));
            _calls.Clear();
        }
    }

    private sealed class ManualHost : IPeerHost, ILogHost
    {
        public ManualMailbox<PeerSide> Peer { get; } = new();

        public ManualMailbox<LogComponent> Log { get; } = new();

        public Instant Now => Instant.Zero;

        public IMailbox<PeerSide> Mailbox => Peer;

        public MessageMemory Messages { get; } = new(new RepairSettings());

        public IEnumerable<PeerId> Linked => [];

        public IMailbox<LogComponent> StartLog() => Log;

        public Neighbour? Describe(PeerId id) => throw new NotSupportedException();

        public IMailbox<TopicComponent> StartTopics() => throw new NotSupportedException();

        public void Send(PeerId to, LogFrame frame) => throw new NotSupportedException();

        public void Connect(Contact to) => throw new NotSupportedException();

        public void TakeAdmitted() => throw new NotSupportedException();

        public void OnDiskWaitEnded(DiskWait wait, Exception? failure) => throw new NotSupportedException();

        public void OnMembersChanged(IReadOnlyList<Partner> members) => throw new NotSupportedException();

        public void OnLogHandedOver() => throw new NotSupportedException();

        public void ConnectToMember(string node) => throw new NotSupportedException();

        public void FindDirectory(PeerId target) => throw new NotSupportedException();

        public void OnPublishEnded(IDurableCall call, DurableOutcome outcome, string reason) => throw new NotSupportedException();

        public void OnHoldingsChanged(IReadOnlyList<Holding> holdings) => throw new NotSupportedException();

        public void OnCursorResolved(SubscriptionKey key, SubscriptionOrigin origin) => throw new NotSupportedException();

        public void Warn(string subject, string message) => throw new NotSupportedException();
    }
}
