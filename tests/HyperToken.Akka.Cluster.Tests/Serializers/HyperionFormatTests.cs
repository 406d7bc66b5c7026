using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.Numerics;
using System.Runtime.Serialization;
using System.Text;
using Akka.Actor;

namespace HyperToken.Clustering.Tests.Serializers;

public sealed class HyperionFormatTests(HyperionSystem shop) : IClassFixture<HyperionSystem>
{
    private static readonly Line Tea = new("tea", 4.5m);
    private static int _trapsCreated;

    [Fact]
    public void Records_and_standard_types_should_arrive_as_they_were()
    {
        int[] numbers = [3, 1, 2];
        var lines = new Dictionary<string, Line> { ["a"] = Tea, ["b"] = Tea };
        object?[] values =
        [
            null, "süß", 'ß', true, 1L, -2.5m, 0.1, (Half)1, Int128.MinValue, UInt128.MaxValue, BigInteger.Pow(7, 70), Guid.NewGuid(),
            new Version(1, 2),
            DateTime.UtcNow, DateTimeOffset.Now, DateOnly.MaxValue, TimeOnly.MaxValue, TimeSpan.FromDays(1), DayOfWeek.Friday, Trend.Rising,
            new Uri("https://shop.example/a?b"), new Uri("/a", UriKind.Relative), (1, Tea), Tuple.Create("a", 2),
            new Card(3, "Ada"), new Envelope<Line?>(Tea), ActorRefs.Nobody, shop.System.DeadLetters.Path,
            new Address("akka.tcp", "shop", "host", 1),
            numbers, new byte[] { 1 }, new[] { "a", null }, new int?[] { 1, null }, new[] { numbers }, new[,] { { Tea }, { default } },
            numbers.ToList(), numbers.ToHashSet(), new SortedSet<int>(numbers), new Queue<int>(numbers), new Stack<int>(numbers),
            new LinkedList<int>(numbers), new Collection<int>(numbers), numbers.AsReadOnly(),
            lines, lines.AsReadOnly(), new SortedDictionary<string, Line>(lines), new SortedList<string, Line>(lines),
            new ConcurrentDictionary<string, Line>(lines),
            numbers.ToImmutableArray(), numbers.ToImmutableList(), numbers.ToImmutableHashSet(), numbers.ToImmutableSortedSet(),
            ImmutableQueue.Create(numbers), ImmutableStack.Create(numbers), lines.ToImmutableDictionary(),
            lines.ToImmutableSortedDictionary(),
        ];
        Assert.All(values, value =>
        {
            var copy = shop.Copy(new Note(value)).Content;
            Assert.Equal(value?.GetType(), copy?.GetType());
            if (value is IEnumerable<int> items)
                Assert.Equal(items.ToArray(), ((IEnumerable<int>)copy!).ToArray());
            else
                Assert.Equal(value, copy);
        });
    }

    [Fact]
    public void Collection_expressions_should_arrive_as_arrays_which_every_assembly_knows()
    {
        List<IReadOnlyList<Line>> all = [[], [Tea], [Tea, Tea], [.. Enumerable.Repeat(Tea, 3)]];
        Assert.All(all, lines => Assert.Equal(lines, Assert.IsType<Line[]>(shop.Copy(new Order(lines)).Lines)));
        Assert.Equal(all, shop.Copy(new Envelope<List<IReadOnlyList<Line>>>(all)).Content);
    }

    [Fact]
    public void Half_of_a_surrogate_pair_should_be_replaced() => Assert.Equal("\uFFFD", shop.Copy(new Note("🍵"[..1])).Content);

    [Fact]
    public void An_older_node_should_skip_added_fields_even_of_a_type_that_it_lacks()
    {
        var newer = shop.Write(new Note(new object[] { new Price2("EUR", Trend.Rising, Tea, "ACME", Tea), Tea }));
        var note = (Note)shop.Read(Replace(Replace(newer, "Price2", "Price1"), ".Trend", ".Later"));
        Assert.Equal(new object[] { new Price1("ACME", Tea), Tea }, note.Content);
    }

    [Fact]
    public void A_newer_node_should_leave_added_fields_empty() =>
        Assert.Equal(
            new Price2(null, default, null, "ACME", Tea), shop.Read(Replace(shop.Write(new Price1("ACME", Tea)), "Price1", "Price2")));

    [Fact]
    public void A_field_of_another_type_should_be_named() =>
        Fails("Price3.Share is a System.Int32 here", () => shop.Read(Replace(shop.Write(new Price1("ACME", Tea)), "Price1", "Price3")));

    [Fact]
    public void The_format_should_stay_readable_for_nodes_and_journals() => Assert.Equal(
        Encoding.Latin1.GetBytes(
            "b\0\0\0\u00ffM\0\0\0HyperToken.Clustering.Tests.Serializers.Price3, "
            + "HyperToken.Akka.Cluster.TestsShare\0\u0005\0\0\0\u0008*\0\0\0\0"),
        shop.Write(new Price3(42)));

    [Fact]
    public void The_sender_should_learn_which_type_is_refused()
    {
        (IShopEvent Message, Type Refused)[] all =
        [
            (new Note(new Stranger()), typeof(Stranger)),
            (new Note(new Dictionary<int, object> { [1] = new Stranger() }), typeof(Stranger)),
            (new Envelope<List<Stranger[]>>([]), typeof(Stranger)),
            (new Risky(Any: new Stranger()), typeof(Stranger)),
            (new Risky(Code: () => { }), typeof(Action)),
            (new Risky(Type: typeof(Note)), typeof(Type)),
            (new Risky(File: new FileInfo("prices")), typeof(FileInfo)),
            (new Note(new object[] { typeof(Note) }), typeof(Type)),
            (new Note(Props.Empty), typeof(Props.PropsSurrogate)),
        ];
        Assert.All(all, each => Fails($"{each.Refused} is not on", () => shop.Write(each.Message)));
        Assert.Equal(new Risky(), shop.Copy(new Risky()));
    }

    [Fact]
    public void A_type_outside_the_list_should_never_be_created()
    {
        object[] messages = [new Bait(), new Note(new Bait()), new Note(new List<object> { new Bait() }), new Envelope<Bait[]>([new()])];
        var traps = messages.Select(message => Replace(shop.Write(message), nameof(Bait), nameof(Trap))).ToList();
        Assert.All(traps, trap => Fails("Trap is not on", () => shop.Read(trap)));
        Assert.Equal(0, _trapsCreated);

        // An actor system that allows the type does create it, and that changes nothing for other actor systems.
        using var trusting = ActorSystem.Create("trusting", HyperionSystem.Quiet + HyperionSystem.Naming(typeof(Trap)));
        trusting.Serialization.Deserialize(traps[0], HyperionSystem.SerializerId, "");
        Assert.Equal(1, _trapsCreated);
        Fails("Trap is not on", () => shop.Read(traps[0]));
    }

    [Fact]
    public void A_type_value_should_be_refused_after_another_serializer_has_cached_it()
    {
        Assert.All((object[])[typeof(Stranger), new List<object> { typeof(Stranger) }], value =>
        {
            var bytes = WriteUnchecked(value);
            new Hyperion.Serializer().Deserialize(new MemoryStream(bytes[sizeof(int)..]));
            Fails("System.Type is not on", () => shop.Read(bytes));
        });
    }

    [Fact]
    public void Endless_nesting_should_fail_and_leave_the_process_alive()
    {
        List<object> list = [];
        list.Add(new Note(list));
        Fails("contains itself", () => shop.Write(list[0]));
        list[0] = list;
        Fails("Note cannot be written", () => shop.Write(new Note(list)));
        Fails(
            "is nested more than",
            () => shop.Read(WriteUnchecked(Enumerable.Range(0, 500).Aggregate(new object(), (inner, _) => new[] { inner }))));
    }

    [Fact]
    public void A_message_that_is_cut_short_should_fail()
    {
        var bytes = shop.Write(new Order([Tea], new Card(1, "Ada")));
        Assert.All(Enumerable.Range(0, bytes.Length), length => Assert.Throws<SerializationException>(() => shop.Read(bytes[..length])));
    }

    private static void Fails(string text, Func<object> action) =>
        Assert.Contains(text, Assert.Throws<SerializationException>(action).Message, StringComparison.Ordinal);

    /// <summary>Makes the bytes name another type, as those of another version of the program would.</summary>
    private static byte[] Replace(byte[] bytes, string name, string other) =>
        Encoding.Latin1.GetBytes(Encoding.Latin1.GetString(bytes).Replace(name, other, StringComparison.Ordinal));

    private static byte[] WriteUnchecked(object value)
    {
        using var stream = new MemoryStream();
        new Hyperion.Serializer().Serialize(value, stream);
        return [.. BitConverter.GetBytes((int)stream.Length), .. stream.ToArray()];
    }

    private sealed class Bait : IShopEvent;

    /// <summary>Hyperion calls no constructor, but the runtime calls the static one before the first object exists.</summary>
    private sealed class Trap
    {
        static Trap() => _trapsCreated++;
    }
}
