using Akka.Streams;
using Akka.Streams.Stage;

namespace HyperToken.TopicHosts;

/// <summary>Takes a message from a named subscriber whenever the stream asks for one.</summary>
internal sealed class SubscriberSource<T>(Func<SubscriberHost> create, Action<SubscriptionGap> onGap)
    : GraphStageWithMaterializedValue<SourceShape<Confirmable<T>>, SubscriberHost>
{
    public override SourceShape<Confirmable<T>> Shape { get; } = new(new Outlet<Confirmable<T>>("messages"));

    public override ILogicAndMaterializedValue<SubscriberHost> CreateLogicAndMaterializedValue(Attributes inheritedAttributes)
    {
        var subscriber = create();
        subscriber.Start();
        return new LogicAndMaterializedValue<SubscriberHost>(
            new Logic(Shape, subscriber, new MessageReader<T>(subscriber, onGap)), subscriber);
    }

    private sealed class Logic : OutGraphStageLogic
    {
        private readonly Outlet<Confirmable<T>> _out;
        private readonly SubscriberHost _subscriber;
        private readonly MessageReader<T> _reader;
        private readonly Action<Task<Confirmable<T>?>> _onRead;

        public Logic(SourceShape<Confirmable<T>> shape, SubscriberHost subscriber, MessageReader<T> reader)
            : base(shape)
        {
            _out = shape.Outlet;
            _subscriber = subscriber;
            _reader = reader;
            _onRead = GetAsyncCallback<Task<Confirmable<T>?>>(read => OnRead(read.GetAwaiter().GetResult()));
            SetHandler(_out, this);
        }

        public override void OnPull()
        {
            var next = _reader.NextAsync();
            if (next.IsCompletedSuccessfully)
                OnRead(next.Result);
            else
                next.AsTask().ContinueWith(
                    _onRead, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        }

        public override void PostStop() => _subscriber.Core.Abandon();

        private void OnRead(Confirmable<T>? message)
        {
            if (message is not null)
                Push(_out, message);
            else if (_subscriber.StartFailure is { } failure)
                FailStage(failure);
            else
                CompleteStage();
        }
    }
}
