using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.Text;
using Akka.Serialization;
using HyperToken.Overlay.Topics;
using HyperToken.Serialization;

namespace HyperToken.Tests.Topics;

public sealed class ObjectTypeTests : TopicsTestKit
{
    private static readonly object[] Values =
    [
        Guid.Parse("c00d34fd-f518-41ac-aa11-b7d3bee7b48a"), Guid.Empty, 5L, long.MaxValue, 5, 1.50m, 2.0, 2.5f, (short)3, (byte)4,
        ulong.MaxValue, 'c', true, "text",
        DayOfWeek.Monday, TimeSpan.FromSeconds(1.5), new DateTimeOffset(2026, 1, 2, 3, 4, 5, 6, TimeSpan.FromHours(5.5)),
        new Uri("https://example.org/a"),
    ];

    private NewtonSoftJsonSerializer Json => (NewtonSoftJsonSerializer)Sys.Serialization.FindSerializerForType(typeof(Trip));

    [Fact]
    public async Task Collection_expressions_and_queries_should_reach_other_nodes()
    {
        var topics = await StartTopicsAsync(2);
        await topics[1].SubscribeAsync("trips", TestActor);
        List<Leg> legs = [new(1), new(2)];
        foreach (var sent in (IEnumerable<Leg>[])
        [
            [], [new(1)], [new(1), new(2)], [.. legs.Where(leg => leg.Number > 1)], legs.Select(leg => leg with { }),
        ])
        {
            await topics[0].PublishAsync("trips", new Trip([.. sent], sent));
            var trip = ExpectMsg<Trip>();
            Assert.Equal(sent, trip.Legs);
            Assert.Equal(sent, trip.Query);
        }
    }

    /// <summary>The reader is Akka.NET's own, so older peers read the same.</summary>
    [Fact]
    public void Values_in_fields_of_type_object_should_arrive_as_what_they_were() => Assert.All(Values, value =>
    {
        var loose = (Loose)RoundTrip(new Loose(value, [value], new() { ["key"] = value }));
        Assert.All(
            [RoundTrip(value), loose.Field, loose.Items[0], loose.ByName["key"]],
            read => Assert.Equal((value, value.ToString()), (read, read.ToString())));
    });

    [Fact]
    public void Collections_should_arrive_with_their_items_in_order()
    {
        int[] numbers = [3, 1, 2];
        var legs = new Dictionary<string, Leg> { ["a"] = new(1) };
        IEnumerable[] all =
        [
            legs.ToImmutableDictionary(), legs.ToImmutableSortedDictionary(), legs.AsReadOnly(), new SortedList<string, Leg>(legs),
            new ConcurrentDictionary<string, Leg>(legs), ImmutableDictionary<int, object>.Empty.Add(1, Guid.Empty),
            numbers.ToImmutableArray(), numbers.ToImmutableList(), numbers.ToImmutableHashSet(), numbers.ToImmutableSortedSet(),
            ImmutableQueue.Create(numbers), new Queue<int>(numbers), new LinkedList<int>(numbers), numbers.AsReadOnly(),
            ImmutableStack.Create(numbers), new Stack<int>(numbers), new ConcurrentStack<int>(numbers), new Stack<object>(Values),
        ];
        Assert.All(all, sent => Assert.All([sent.GetType(), typeof(object)], declared => AssertArrives(sent, declared, sent.GetType())));
    }

    [Fact]
    public void Collections_that_no_reader_can_create_should_arrive_as_plain_collections()
    {
        var legs = new Dictionary<string, Leg> { ["a"] = new(1) };
        (IEnumerable Sent, Type Declared, Type Read)[] all =
        [
            (legs.ToFrozenDictionary(), typeof(IReadOnlyDictionary<string, Leg>), typeof(Dictionary<string, Leg>)),
            (legs.Keys.ToFrozenSet(), typeof(IReadOnlySet<string>), typeof(HashSet<string>)),
            (new ReadOnlySet<string>(legs.Keys.ToHashSet()), typeof(IReadOnlySet<string>), typeof(HashSet<string>)),
            (legs.Keys, typeof(IReadOnlyCollection<string>), typeof(string[])),
            (legs.Values, typeof(IEnumerable<Leg>), typeof(Leg[])),
            (legs.ToImmutableDictionary().Values, typeof(IEnumerable<Leg>), typeof(Leg[])),
        ];
        Assert.All(all, each => AssertArrives(each.Sent, each.Declared, each.Read));
    }

    [Fact]
    public void Empty_immutable_collections_should_arrive_however_often_a_message_holds_them()
    {
        var empty = ImmutableDictionary<string, int>.Empty;
        var (first, second, unset) = ((Box<(object, object, ImmutableArray<int>)>)RoundTrip(
            new Box<(object, object, ImmutableArray<int>)>((empty, empty, default)))).Content;
        Assert.All([first, second], read => Assert.Empty(Assert.IsType<ImmutableDictionary<string, int>>(read)));
        Assert.True(unset.IsDefault);
    }

    [Fact]
    public void Other_objects_should_be_written_as_Akka_writes_them()
    {
        var leg = new Leg(1);
        object message = new Loose(
            new Trip(new[] { leg, leg }, new List<Leg> { leg }),
            [leg, TestActor, null!, new byte[1], Guid.Empty.ToString()],
            new() { ["same"] = leg });
        Assert.Equal(
            Encoding.UTF8.GetString(Json.ToBinary(message)), Encoding.UTF8.GetString(ExactJson.For(Json, Sys).Write(message)).TrimEnd());
    }

    [Fact]
    public async Task Each_unreadable_type_should_be_logged_once_and_counted()
    {
        var topics = await StartTopicsAsync(2);
        await topics[1].SubscribeAsync("topic", TestActor);
        await EventFilter.Warning(contains: "cannot be read (1 so far)").ExpectAsync(2, async () =>
        {
            foreach (var type in (string[])["Shop.Order", "Shop.Refund", "Shop.Order"])
            {
                var content = Encoding.UTF8.GetBytes($$"""{"$id":"1","$type":"{{type}}, Shop"}""");
                await topics[0].Peer.BroadcastAsync(
                    TopicMessage.MessageType, new TopicMessage("topic", Json.Identifier, "", content, Sender: "").ToPayload());
            }

            await topics[0].PublishAsync("topic", "next");
            ExpectMsg("next");
        });

        Assert.Equal(
            new Dictionary<string, long> { ["Shop.Order"] = 2, ["Shop.Refund"] = 1 },
            (await topics[1].Peer.InspectAsync()).Topics.Unreadable.ToDictionary());
    }

    private object RoundTrip(object message) => Sys.Serialization.Deserialize(ExactJson.For(Json, Sys).Write(message), Json.Identifier, "");

    private void AssertArrives(IEnumerable sent, Type declared, Type expected)
    {
        var box = typeof(Box<>).MakeGenericType(declared);
        var read = (IEnumerable)box.GetProperty("Content")!.GetValue(RoundTrip(Activator.CreateInstance(box, sent)!))!;
        Assert.IsType(expected, read);
        Assert.Equal(sent.Cast<object>().ToList(), read.Cast<object>().ToList());
    }

    private sealed record Box<T>(T Content);

    private sealed record Leg(int Number);

    private sealed record Trip(IReadOnlyList<Leg> Legs, IEnumerable<Leg> Query);

    private sealed record Loose(object Field, object[] Items, Dictionary<string, object> ByName);
}
