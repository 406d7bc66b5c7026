using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Event;
using HyperToken.Tests.Topics;
using HyperToken.Topics;

namespace HyperToken.Tests.Handlers;

/// <summary>Collects the warnings of a test, and keeps the failures that it causes out of the output.</summary>
public abstract class HandlerTestKit : TopicsTestKit
{
    protected const string Orders = "orders";
    protected const string Billing = "billing";

    private readonly ConcurrentQueue<string> _warnings = [];

    protected HandlerTestKit(string hocon = "")
        : base($"akka {{ loggers = [], stdout-loglevel = OFF }}\n{hocon}")
    {
        var collector = Sys.ActorOf(Props.Create(() => new Collector(_warnings)));
        Sys.EventStream.Subscribe(collector, typeof(Warning));
    }

    protected static Task PublishAsync(HyperTokenTopics topics, int first, int count) =>
        Task.WhenAll(Enumerable.Range(first, count).Select(number => topics.PublishAsync(Orders, number)));

    protected Task UntilAsync(Action holds) => AwaitAssertAsync(holds, WaitTimeout, TimeSpan.FromMilliseconds(20));

    protected Task UntilAsync(Func<Task> holds) => AwaitAssertAsync(holds, WaitTimeout, TimeSpan.FromMilliseconds(20));

    protected Task WarnedAsync(params string[] parts) => UntilAsync(() => Assert.Contains(_warnings, text => parts.All(text.Contains)));

    private sealed class Collector : ReceiveActor
    {
        public Collector(ConcurrentQueue<string> warnings) => Receive<Warning>(warning => warnings.Enqueue($"{warning.Message}"));
    }
}
