using System.Collections;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.Numerics;

namespace HyperToken.Clustering.Tests.Serializers;

/// <summary>
/// The bytes of .NET's own types. <c>StandardLayouts.txt</c> has, for each sample, what earlier versions wrote on .NET 10, and after it
/// what is written now if that differs. They read both. Journals and log files hold such bytes, so never change a line.
/// </summary>
public sealed class StandardLayoutTests(HyperionSystem shop) : IClassFixture<HyperionSystem>
{
    private const int Popped = 0x5ec2e7;

    internal static readonly Dictionary<string, object> Samples = new()
    {
        ["TimeSpan"] = TimeSpan.FromDays(-1.5),
        ["TimeOnly"] = TimeOnly.MaxValue,
        ["DateOnly"] = new DateOnly(2026, 1, 2),
        ["Half"] = (Half)(-1.5),
        ["Int128"] = Int128.MinValue + 7,
        ["UInt128"] = UInt128.MaxValue - 7,
        ["BigInteger.Zero"] = BigInteger.Zero,
        ["BigInteger.Small"] = new BigInteger(-int.MaxValue),
        ["BigInteger.MinInt"] = new BigInteger(int.MinValue),
        ["BigInteger.Word"] = new BigInteger(uint.MaxValue),
        ["BigInteger.Large"] = BigInteger.Pow(-7, 71),
        ["Version.Short"] = new Version(1, 0),
        ["Version.Long"] = new Version(1, 2, 0, 4),
        ["KeyValuePair"] = KeyValuePair.Create(1, (string?)null),
        ["DictionaryEntry"] = new DictionaryEntry("a", 1),
        ["Tuple"] = Tuple.Create(1, 2, 3, 4, 5, 6, 7, "eight"),
        ["ValueTuple"] = (1, "two"),
        ["Stack"] = PoppedStack(),
        ["Stack.Empty"] = new Stack<string>(),
        ["Collection"] = new Collection<int> { 1, 2 },
        ["ReadOnlyCollection"] = new List<int> { 1, 2 }.AsReadOnly(),
        ["ImmutableArray"] = ImmutableArray.Create(1, 2),
    };

    private static readonly ILookup<string, byte[]> Stored = File.ReadLines(Path.Combine(AppContext.BaseDirectory, "StandardLayouts.txt"))
        .Select(line => line.Split(' '))
        .ToLookup(line => line[0], line => Convert.FromBase64String(line[1]));

    [Fact]
    public void Stored_bytes_should_stay_readable() => Assert.All(Samples, sample =>
    {
        Assert.NotEmpty(Stored[sample.Key]);
        Assert.All(Stored[sample.Key], bytes =>
        {
            var read = ((Note)shop.Read(bytes)).Content;
            Assert.IsType(sample.Value.GetType(), read);
            Assert.Equal(ItemsOf(sample.Value), ItemsOf(read));
        });
    });

    [Fact]
    public void Written_bytes_should_be_those_that_earlier_versions_read() =>
        Assert.All(Samples, sample => Assert.Equal(Stored[sample.Key].Last(), shop.Write(new Note(sample.Value))));

    [Fact]
    public void A_popped_value_should_not_be_in_the_bytes() =>
        Assert.Equal(-1, shop.Write(new Note(PoppedStack())).AsSpan().IndexOf(BitConverter.GetBytes(Popped)));

    [Fact]
    public void A_wrapper_should_travel_whatever_list_it_wraps() =>
        Assert.Equal([1], shop.Copy(new Envelope<ReadOnlyCollection<int>>(new(new ObservableCollection<int> { 1 }))).Content);

    [Fact]
    public void A_default_immutable_array_should_arrive_as_such_in_its_own_field_and_empty_elsewhere()
    {
        Assert.True(shop.Copy(new Envelope<ImmutableArray<int>>(default)).Content.IsDefault);
        Assert.False(shop.Copy(new Envelope<ImmutableArray<int>>([])).Content.IsDefault);
        Assert.Empty(Assert.Single(shop.Copy(new Envelope<List<ImmutableArray<Line>>>([default])).Content));
        Assert.Empty(Assert.IsType<ImmutableArray<int>>(shop.Copy(new Note(default(ImmutableArray<int>))).Content));
    }

    private static List<object> ItemsOf(object value) => value is IEnumerable items ? [.. items.Cast<object>()] : [value];

    private static Stack<int> PoppedStack()
    {
        var stack = new Stack<int>([1, 2, Popped]);
        stack.Pop();
        return stack;
    }
}
