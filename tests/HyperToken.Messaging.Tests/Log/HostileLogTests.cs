using System.Collections;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Identity;
using HyperToken.Simulation.Checking;
using HyperToken.Simulation.Services;
using Envelope = HyperToken.Overlay.Broadcast.Envelope;

namespace HyperToken.Messaging.Tests.Log;

public sealed class HostileLogTests : ServiceTest
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Only_a_member_should_read_or_move_a_cursor(bool isMember)
    {
        var (keeper, node, asker) = (Member(), Member(), isMember ? Member() : FreePeer());
        var moved = new Cursor();
        node.Tamper = request => moved = request.KeepCursor?.Clone() ?? moved;
        var subscriber = Subscribe(node);
        Stop(node);
        Publish(keeper, 3);
        var isShown = false;
        keeper.Tamper = answer => isShown |= answer.Kept?.Cursor is not null;
        moved.Version++;
        moved.Streams.Add(new CursorStream { Stream = keeper.Process.Stream.ToBytes(), Read = 2 });
        Send(asker, keeper, new LogMessage { FindCursor = moved.Name });
        Send(asker, keeper, new LogMessage { KeepCursor = moved });
        Run(1);

        Assert.Equal((isMember, isMember ? 0 : 2), (isShown, ReportOf(keeper).Counters.Refused));
        Start(node);
        Assert.Equal(isMember ? 3 : 1, NumbersOf(subscriber).First());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Only_a_member_should_rewind_a_running_group(bool isMember)
    {
        var (node, sender) = (Member(), isMember ? Member() : FreePeer());
        node.Process.Application.Publish(10);
        Run(3);
        var member = node.Subscribe(SubscriptionKind.Group, SimulatedService.Topic);
        Run(5);
        var name = new CursorName { Topic = SimulatedService.Topic, Name = SimulatedSubscriber.Name, IsGroup = true };
        Send(sender, node, new LogMessage { KeepCursor = new Cursor { Name = name, Created = 1, Version = 1, HasStarts = true } });
        Run(5);

        Assert.Equal(isMember ? 1 : 0, member.Deliveries.Count);
    }

    [Fact]
    public void A_cursor_that_lists_a_stream_twice_should_be_invalid()
    {
        var stream = new CursorStream { Stream = Member().Process.Stream.ToBytes(), Read = 2 };
        var cursor = new Cursor { Name = new CursorName { Name = "billing" }, Streams = { stream } };
        Assert.True(LogFrame.IsValid(cursor));
        cursor.Streams.Add(stream);
        Assert.False(LogFrame.IsValid(cursor));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_forged_page_should_be_refused_and_read_elsewhere(bool isUnsigned)
    {
        Service.UsesSignatures = true;
        var (liar, publisher) = (FreePeer(hasFile: true), FreePeer());
        Publish(publisher, 3);
        Run(10);
        liar.Tamper = message =>
        {
            foreach (var entry in message.Page?.Entries ?? [])
            {
                var body = Envelope.FromWire(entry.Content.Memory).OpenAll()[0];
                entry.Content = ByteString.CopyFrom(
                    Envelope.Seal(body with { Payload = new byte[1], Proof = isUnsigned ? null : body.Proof }).Bytes.Span);
            }
        };
        var node = FreePeer();

        Assert.Equal([1, 2, 3], NumbersOf(SubscribeFromBeginning(node)));
        Assert.NotEqual(0, ReportOf(node).Counters.Refused);
    }

    [Fact]
    public void A_page_with_a_changed_chunk_should_be_refused_although_its_signature_holds()
    {
        Service.UsesSignatures = true;
        var liar = FreePeer(hasFile: true);
        FreePeer().Process.Application.Broadcast(40_000);
        Run(10);
        liar.Tamper = message =>
        {
            foreach (var entry in message.Page?.Entries ?? [])
            {
                var bytes = entry.Content.ToByteArray();
                bytes[1000] ^= 1;
                entry.Content = ByteString.CopyFrom(bytes);
            }
        };
        var node = FreePeer();

        Assert.Equal([1], NumbersOf(SubscribeFromBeginning(node)));
        Assert.NotEqual(0, ReportOf(node).Counters.Refused);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_wrongly_signed_message_from_a_trusted_link_should_be_neither_stored_nor_passed_on(bool hasFile)
    {
        Service.UsesSignatures = true;
        var (node, asker) = (FreePeer(hasFile), FreePeer());
        using var keys = KeyPair.Generate();
        EnvelopeBody[] signed = [new(keys.Id, Incarnation: 1, Sequence: 1, CreatedMicros: 0, "event", new byte[1])];
        var envelope = Envelope.Seal([signed[0] with { Type = "other" }], new MessageSigner(keys).SignNow(signed));
        Receive(node, envelope, MessageForm.Unchecked);
        var pages = new List<Page>();
        node.Tamper = message => pages.AddRange(message.Page is null ? [] : [message.Page]);
        Send(asker, node, new LogMessage { Read = new ReadPage { Stream = envelope.Stream.ToBytes(), First = 1, Last = 1 } });
        Run(1);

        Assert.Empty(Assert.Single(pages).Entries);
        Assert.Empty(node.Store?.Read(envelope.Stream, 1, bytes: 1) ?? []);
    }

    [Fact]
    public void A_flood_of_questions_should_get_few_answers()
    {
        var (node, asker) = (FreePeer(hasFile: true), FreePeer());
        var answers = 0;
        node.Tamper = message => answers += message.OnDisk is null ? 0 : 1;
        for (var i = 0; i < 100; i++)
            Send(asker, node, new LogMessage { CheckDisk = new NumberList { Stream = node.Process.Stream.ToBytes(), Numbers = { 1 } } });

        Run(1);
        Assert.Equal((1, 99), (answers, ReportOf(node).Counters.Dropped));
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Run", "Nightly")]
    public void A_subscription_should_hear_of_a_gap_if_too_many_streams_have_pushed_out_its_own()
    {
        var (keeper, node) = MembersWhoseBacklogExpires();
        var subscriber = Subscribe(node);
        Publish(keeper, 1);
        Stop(node);
        for (var index = 0UL; index < StreamCatalog.MaxStreams; index++)
            ReceiveUnsigned(keeper, PeerId.Derive(7, index), number: 1);

        Run(130);
        Start(node);

        Assert.Contains(LogGap.Unknown, subscriber.Gaps);
    }

    [Theory]
    [InlineData(0UL)]
    [InlineData(ulong.MaxValue)]
    public void A_lie_about_a_head_should_silence_no_publisher(ulong age)
    {
        var (liar, publisher, other, node) = (FreePeer(), FreePeer(), FreePeer(), FreePeer());
        var last = 1_000_000UL;
        liar.Tamper = message =>
            message.Heads?.Heads.Add(new Head { Stream = publisher.Process.Stream.ToBytes(), Last = last++, LastAge = age });
        var subscriber = Subscribe(node);
        Publish(other, 1);
        for (var round = 1; round <= 3; round++)
        {
            Run(40);
            Publish(publisher, 1);
            Run(5);
            Publish(other, 1);
            Assert.Equal(1 + (2 * round), subscriber.Deliveries.Count);
        }
    }

    [Fact]
    public void A_lie_about_the_age_of_messages_should_silence_no_publisher()
    {
        var (liar, publisher) = (FreePeer(hasFile: true), FreePeer());
        Publish(publisher, 3);
        Run(10);
        liar.Tamper = message => message.Page?.MergeFrom(new Page { LeftOut = 1_000_000, LeftOutAge = ulong.MaxValue });
        var subscriber = FreePeer().Subscribe(SubscriptionKind.Named, topic: "");
        Publish(publisher, 20);

        Assert.Equal(Enumerable.Range(4, 20), NumbersOf(subscriber));
    }

    [Fact]
    public void Invented_streams_should_be_limited_and_push_out_no_real_one()
    {
        var (liar, node) = (FreePeer(), FreePeer(hasFile: true));
        Publish(node, 1);
        liar.Tamper = message => message.Heads?.Heads.Add(Enumerable.Range(0, LogFrame.MaxItems - 2).Select(_ =>
            new Head
            {
                Stream = new StreamId(1, Service.Random.NextBits()).ToBytes(),
                Last = 1,
                LastAge = ulong.MaxValue,
                RememberFor = ulong.MaxValue,
            }));
        Run(60);
        Publish(liar, 3);

        Assert.Equal(StreamCatalog.MaxStreams, node.Store!.ReadHeads().Count);
        Assert.NotEqual(0, ReportOf(node).Counters.Dropped);
        Assert.All([node, liar], publisher => Assert.Equal(1UL, node.Store.Read(publisher.Process.Stream, 1, bytes: 1)[0].First));
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(false)]
    [InlineData(true)]
    public void Frames_with_extreme_values_should_never_throw(bool isCluster)
    {
        ServiceNode[] nodes = [.. Enumerable.Range(0, 3).Select(index => isCluster ? Member(index > 0) : FreePeer(index > 0))];
        foreach (var node in nodes)
        {
            Subscribe(node).Handler = new SimulatedHandler { React = (message, _) => new Reaction((AttemptOutcome)(message.Number % 3)) };
            node.Tamper = Distort;
        }

        for (var round = 0; round < 60; round++)
        {
            var node = nodes[round % 3];
            node.Crash();
            Array.ForEach(nodes, each => each.Process.Application.Broadcast(round % 20 == 0 ? 300_000 : 10, copies: 2));
            Service.RunFor(TimeSpan.FromSeconds(3));
            node.Start();
            var name = new CursorName { Node = nodes[(round + 1) % 3].Name, Name = SimulatedSubscriber.Name };
            SteeringRequest request = round % 2 == 0
                ? new RetryOrSkipMessages(name, Id: null, IsRetry: true)
                : new RewindSubscription(name, TimeSpan.MaxValue);
            node.Process.DoAfter(TimeSpan.FromSeconds(2), () => node.Process.Components.Steer(request));
            Service.RunFor(TimeSpan.FromSeconds(3));
            Assert.All(nodes, each => Assert.Single(ReportOf(each).Subscriptions));
        }

        Assert.DoesNotContain("no deadline stays due", Service.History.Violations.Keys);
        Assert.Contains(Service.Processes.Values, life => life.Components.Log?.Report().Counters.Refused > 0);
    }

    private static void ReceiveUnsigned(ServiceNode node, PeerId origin, ulong number) =>
        Receive(
            node,
            Envelope.Seal(new EnvelopeBody(origin, Incarnation: 1, number, CreatedMicros: 0, "event", new byte[1])),
            MessageForm.Whole);

    private static void Receive(ServiceNode node, Envelope envelope, MessageForm form)
    {
        var entry = new LogEntry(
            envelope.Stream, envelope.Sequence, envelope.Sequence, node.Process.Components.LogTime, envelope.Bytes, IsChunked: false);
        node.Process.Do(() => node.Process.Components.Node.Peer.StartLog());
        node.Process.Do(() => node.Process.Components.Node.TellLog(log => log.OnBroadcasts(new LogUpdate([(entry, form)], []), waits: [])));
    }

    private void Distort(IMessage message)
    {
        ulong[] extremes = [0, 1, 2, int.MaxValue, long.MaxValue - 1, long.MaxValue, ulong.MaxValue];
        foreach (var field in message.Descriptor.Fields.InFieldNumberOrder())
        {
            var value = field.Accessor.GetValue(message);
            foreach (var part in (value as IList ?? new[] { value }).OfType<IMessage>())
                Distort(part);
            if (field.IsRepeated || field.FieldType == FieldType.Message || Service.Random.Next(30) > 0)
                continue;

            var extreme = extremes[Service.Random.Next(extremes.Length)];
            field.Accessor.SetValue(message, value switch
            {
                ulong => extreme,
                long => (long)extreme,
                uint => (uint)extreme,
                int => (int)extreme,
                bool flag => !flag,
                ByteString bytes => ByteString.CopyFrom(bytes.Span[..(bytes.Length / 2)]),
                _ => "",
            });
        }
    }
}
