using Akka.Actor;
using Akka.Event;
using Akka.Remote.Transport;
using Google.Protobuf;
using AkkaTransport = Akka.Remote.Transport.Transport;

namespace HyperToken.Benchmarks.Cluster;

/// <summary>An Akka.Remote transport adapter that counts the bytes that each node sends. Akka.Remote creates it by its type name.</summary>
internal sealed class SentBytes : ITransportAdapterProvider
{
    private static readonly Dictionary<ActorSystem, Counter> Counters = [];

    public static long Of(ActorSystem system)
    {
        lock (Counters)
            return Counters[system].Bytes;
    }

    public AkkaTransport Create(AkkaTransport wrappedTransport, ExtendedActorSystem system)
    {
        lock (Counters)
            return Counters[system] = new Counter(wrappedTransport, system.Log);
    }

    private sealed class Counter(AkkaTransport wrapped, ILoggingAdapter log) : AbstractTransportAdapter(wrapped)
    {
        private const string Scheme = "counted";
        private readonly ILoggingAdapter _log = log;
        private long _bytes;

        public long Bytes => Volatile.Read(ref _bytes);

        protected override SchemeAugmenter SchemeAugmenter { get; } = new(Scheme);

        protected override Task<IAssociationEventListener> InterceptListen(
            Address listenAddress, Task<IAssociationEventListener> listenerTask) =>
            Task.FromResult<IAssociationEventListener>(new Listener(this, listenerTask));

        protected override async void InterceptAssociate(Address remoteAddress, TaskCompletionSource<AssociationHandle> statusPromise)
        {
            try
            {
                statusPromise.SetResult(new Handle(this, await WrappedTransport.Associate(remoteAddress)));
            }
            catch (Exception unreachable)
            {
                statusPromise.SetException(unreachable);
            }
        }

        /// <param name="counter">The counter.</param>
        /// <param name="upstream">The listener of Akka.Remote, which becomes available only after the node has started listening.</param>
        private sealed class Listener(Counter counter, Task<IAssociationEventListener> upstream) : IAssociationEventListener
        {
            public async void Notify(IAssociationEvent ev) =>
                (await upstream).Notify(
                    ev is InboundAssociation inbound ? new InboundAssociation(new Handle(counter, inbound.Association)) : ev);
        }

        private sealed class Handle : AbstractTransportAdapterHandle
        {
            private readonly Counter _counter;

            public Handle(Counter counter, AssociationHandle wrapped) : base(wrapped, Scheme)
            {
                _counter = counter;
                ReadHandlerSource.Task.ContinueWith(
                    reader => WrappedHandle.ReadHandlerSource.TrySetResult(reader.Result), TaskScheduler.Default);
            }

            public override bool Write(ByteString payload)
            {
                Interlocked.Add(ref _counter._bytes, payload.Length);
                return WrappedHandle.Write(payload);
            }

#pragma warning disable CS0672 // The base class has it, and Akka.Remote still calls it.
            public override void Disassociate() => WrappedHandle.Disassociate("closed", _counter._log);
#pragma warning restore CS0672
        }
    }
}
