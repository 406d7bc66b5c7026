using HyperToken.MultiNode.Kit;
using HyperToken.MultiNode.Specs;

namespace HyperToken.MultiNode;

/// <summary>Runs every spec for <c>dotnet test</c>. Use <see cref="Program"/> to run a single one.</summary>
public sealed class MultiNodeTests
{
    /// <summary>The one spec that is part of a test of the whole solution.</summary>
    private static readonly Type Quick = typeof(MinorityCutOffSpec);
    private static readonly Type[] Slow = [.. SpecRunner.Specs.Except([Quick])];

    /// <summary>
    /// xUnit runs the rows of a theory one after the other. So the first row runs all specs side by side, and each row reports one.
    /// </summary>
    private static readonly Lazy<Task<IReadOnlyCollection<SpecResult>>> Results = new(() =>
        new SpecRunner().RunAsync(Slow, TextWriter.Null));

    public static TheoryData<string> Specs => [.. Slow.Select(spec => spec.Name)];

    [Fact]
    public async Task Nodes_should_agree_after_a_partition()
    {
        var result = Assert.Single(await new SpecRunner().RunAsync([Quick], TextWriter.Null));
        Assert.True(result.HasPassed, result.Failure);
    }

    [Theory]
    [Trait("Category", "Slow")]
    [MemberData(nameof(Specs))]
    public async Task Nodes_should_agree_in(string spec)
    {
        var result = (await Results.Value).Single(result => result.Spec == spec);
        Assert.True(result.HasPassed, result.Failure);
    }
}
