using Akka.Actor;
using Akka.Event;
using Akka.Streams;
using Akka.Streams.Dsl;
using Akka.Streams.Stage;
using HyperToken.Common;
using HyperToken.Configuration;
using HyperToken.Transport;

namespace HyperToken.FanOut;

/// <summary>
/// The stream that carries a peer's own packs to its links: the peer's actor is its source, and a <see cref="FanOutSink"/> its sink. It has
/// no buffer, so packs are built only when the links can accept them, from all messages queued by then.
/// </summary>
internal sealed class PackStream
{
    private readonly IActorRef _peer;
    private readonly UniqueKillSwitch _switch;

    /// <summary>Starts the stream. The peer's actor gets its <see cref="Notice"/>s.</summary>
    public PackStream(IActorRef peer, object? owner, PeerClock clock, IMaterializer materializer)
    {
        _peer = peer;
        Owner = owner;
        _switch = Source.FromGraph(new DemandSource(this))
            .ViaMaterialized(KillSwitches.Single<OutgoingPacks>(), Keep.Right)
            .To(new FanOutSink(clock, add => Tell(new LinksFull(this, add)), (to, frame) => Tell(new SendAgain(to, frame))))
            .WithAttributes(ActorAttributes.CreateDispatcher(HyperTokenSettings.Dispatcher))
            .Run(materializer);
    }

    /// <summary>Tells the peer's actor which of its channels a notice is for. Null for the whole network.</summary>
    public object? Owner { get; }

    public void Stop() => _switch.Shutdown();

    private void Tell(object message) => _peer.Tell(message, ActorRefs.NoSender);

    /// <summary>A message from a stream to its peer. A replaced stream may still have notices in the mailbox.</summary>
    internal closed record Notice(PackStream From) : IDeadLetterSuppression, INoSerializationVerificationNeeded;

    /// <summary>The links have capacity for more packs.</summary>
    internal sealed record Demand(PackStream From, Action<OutgoingPacks> Push) : Notice(From);

    /// <summary>The links have accepted the last pack, and most of them are full now.</summary>
    internal sealed record LinksFull(PackStream From, Action<ILink> AddLink) : Notice(From);

    /// <summary>The stream has ended. The cause is null if its materializer has shut down.</summary>
    internal sealed record Ended(PackStream From, Exception? Cause) : Notice(From);

    /// <summary>Passes demand on to the peer's actor, and emits the pack that it answers with.</summary>
    private sealed class DemandSource(PackStream stream) : GraphStage<SourceShape<OutgoingPacks>>
    {
        public override SourceShape<OutgoingPacks> Shape { get; } = new(new Outlet<OutgoingPacks>("Packs.out"));

        protected override GraphStageLogic CreateLogic(Attributes inheritedAttributes) => new Logic(Shape, stream);

        private sealed class Logic : OutGraphStageLogic
        {
            private readonly Outlet<OutgoingPacks> _out;
            private readonly PackStream _stream;
            private Demand? _demand;
            private Exception? _cause;

            public Logic(SourceShape<OutgoingPacks> shape, PackStream stream)
                : base(shape)
            {
                _out = shape.Outlet;
                _stream = stream;
                SetHandler(_out, this);
            }

            public override void OnPull()
            {
                _demand ??= new Demand(_stream, GetAsyncCallback<OutgoingPacks>(pack => Push(_out, pack)));
                _stream.Tell(_demand);
            }

            public override void OnDownstreamFinish(Exception cause)
            {
                _cause = cause;
                CompleteStage();
            }

            public override void PostStop() => _stream.Tell(new Ended(_stream, _cause));
        }
    }
}
