using Akka.Streams;
using Akka.Streams.Stage;
using HyperToken.Common;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;
using HyperToken.Transport;

namespace HyperToken.FanOut;

/// <summary>
/// Writes packs to their links, and signals demand while at least half of those links have capacity. A <c>BroadcastHub</c> would run at the
/// pace of its slowest reader. Here a slow link overflows its own bounded queue, and its peer fetches the rest by repair.
/// </summary>
/// <param name="clock">The peer's clock.</param>
/// <param name="onFull">
/// Called when full links cause back-pressure. It receives a callback that adds a failover link to the links whose capacity counts.
/// </param>
/// <param name="onClosed">Called with each frame whose link has closed since the peer chose it.</param>
internal sealed class FanOutSink(PeerClock clock, Action<Action<ILink>> onFull, Action<Contact, Frame> onClosed)
    : GraphStage<SinkShape<OutgoingPacks>>
{
    public override SinkShape<OutgoingPacks> Shape { get; } = new(new Inlet<OutgoingPacks>("FanOut.in"));

    protected override GraphStageLogic CreateLogic(Attributes inheritedAttributes) => new Logic(Shape, clock, onFull, onClosed);

    private sealed class Logic : InGraphStageLogic
    {
        private readonly Inlet<OutgoingPacks> _in;
        private readonly PeerClock _clock;
        private readonly Action<Action<ILink>> _onFull;
        private readonly Action<Contact, Frame> _onClosed;
        private readonly List<ILink> _links = [];
        private Action _onCapacity = null!;

        public Logic(SinkShape<OutgoingPacks> shape, PeerClock clock, Action<Action<ILink>> onFull, Action<Contact, Frame> onClosed)
            : base(shape)
        {
            _in = shape.Inlet;
            _clock = clock;
            _onFull = onFull;
            _onClosed = onClosed;
            SetHandler(_in, this);
        }

        public override void PreStart()
        {
            _onCapacity = GetAsyncCallback(() => PullIfCapacity());
            Pull(_in);
        }

        public override void OnPush()
        {
            var packs = Grab(_in);
            packs.Send(_clock.Now, _onClosed);
            foreach (var (link, _) in packs.Frames)
            {
                if (!packs.AreLight && !_links.Contains(link))
                    _links.Add(link);
            }

            if (!PullIfCapacity())
                _onFull(GetAsyncCallback<ILink>(AddLink));
        }

        private void AddLink(ILink link)
        {
            if (HasBeenPulled(_in) || _links.Contains(link))
                return;

            _links.Add(link);
            PullIfCapacity();
        }

        /// <summary>Returns false, without pulling, if most links are full. A full link calls back when it has capacity again.</summary>
        private bool PullIfCapacity()
        {
            _links.RemoveAll(static link => !link.IsOpen);
            if (SendQueuePolicy.AreMostFull(_links.Count(link => !link.CheckCapacityOrRegister(_onCapacity)), _links.Count))
                return false;

            _links.Clear();
            if (!HasBeenPulled(_in))
                TryPull(_in);

            return true;
        }
    }
}
