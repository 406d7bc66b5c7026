using System.Collections.Concurrent;
using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Serialization;

namespace HyperToken.Tests.Handlers;

/// <summary>Objects that the first attempt cannot read, as when a node runs a release without their class.</summary>
public sealed class OtherVersionTests() : HandlerTestKit($$"""
    akka.actor.serializers.new-class = "{{typeof(FailsOnce).AssemblyQualifiedName}}"
    akka.actor.serialization-bindings { "{{typeof(NewClass).AssemblyQualifiedName}}" = new-class }
    """)
{
    [Fact]
    public async Task A_member_on_another_node_should_get_an_object_that_one_member_cannot_read()
    {
        var topics = await StartTopicsAsync(2);
        await Task.WhenAll(topics.Select(node => node.SubscribeGroupAsync(Orders, Billing, TestActor)));
        for (byte number = 0; number < 10; number++)
            await topics[0].PublishAsync(Orders, new NewClass(number));

        Assert.Equal(Enumerable.Range(0, 10), (await ConfirmAsync(10)).Order());
    }

    [Fact]
    public async Task The_next_run_of_a_named_subscription_should_get_the_objects_that_the_last_one_could_not_read()
    {
        var (topics, renamed) = ((await StartTopicsAsync(1))[0], CreateTestProbe());
        await topics.SubscribeNamedAsync(Orders, Billing, renamed);
        for (byte number = 0; number < 50; number++)
            await topics.PublishAsync(Orders, new NewClass(number));

        Assert.All(await renamed.ReceiveNAsync(50, WaitTimeout).ToArrayAsync(), gap => Assert.True(((SubscriptionGap)gap).IsUnreadable));
        await topics.UnsubscribeNamedAsync(Orders, Billing);
        await topics.SubscribeNamedAsync(Orders, Billing, TestActor);
        Assert.Equal(Enumerable.Range(0, 50), await ConfirmAsync(50));
    }

    private ValueTask<int[]> ConfirmAsync(int count) => ReceiveNAsync(count, WaitTimeout).Select(received =>
    {
        var message = Assert.IsType<Confirmable<NewClass>>(received);
        message.Confirm();
        return (int)message.Message.Number;
    }).ToArrayAsync();

    private sealed record NewClass(byte Number);

    private sealed class FailsOnce(ExtendedActorSystem system) : Serializer(system)
    {
        private readonly ConcurrentDictionary<byte, bool> _tried = [];

        public override int Identifier => 58_001;

        public override bool IncludeManifest => false;

        public override byte[] ToBinary(object obj) => [((NewClass)obj).Number];

        public override object FromBinary(byte[] bytes, Type type) =>
            _tried.TryAdd(bytes[0], true) ? throw new SerializationException("There is no such class.") : new NewClass(bytes[0]);
    }
}
