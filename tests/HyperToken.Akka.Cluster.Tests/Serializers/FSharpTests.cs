using HyperToken.Clustering.Tests.Serializers.Corpus;
using Microsoft.FSharp.Collections;
using Microsoft.FSharp.Core;
using Union = Microsoft.FSharp.Core.FSharpChoice<string, int>;

namespace HyperToken.Clustering.Tests.Serializers;

public sealed class FSharpTests : IDisposable
{
    private static readonly Union Tea = Union.NewChoice1Of2("tea");

    private readonly TopicCodec _json = new();

    [Fact]
    public void Records_options_and_collections_should_arrive() => Assert.All<object>(
        [
            new FSharpRef<int>(3), new Positional<FSharpOption<Circle>>(new Circle(0)), new Positional<FSharpOption<int>?>(null),
            new Positional<FSharpList<int>>([1, 2]), new Positional<FSharpMap<string, int>>(new([Tuple.Create("a", 1)])),
        ],
        _json.AssertArrives);

    [Fact]
    public void A_union_should_arrive_in_a_member_of_its_type_in_an_object_and_as_the_whole_message() => Assert.All<object>(
        [new Positional<Union>(Tea), new Positional<Union>(Union.NewChoice2Of2(0)), new Positional<object>(Tea), Tea], _json.AssertArrives);

    [Fact]
    public void Some_null_should_be_refused_because_it_would_arrive_as_None() =>
        Assert.Contains("'Value'", _json.RefusalOf(new Positional<FSharpOption<string?>>(new(null))), StringComparison.Ordinal);

    public void Dispose() => _json.Dispose();
}
