using HyperToken.MultiNode.Kit;

namespace HyperToken.MultiNode;

/// <summary>Runs every spec for <c>dotnet test</c>. Use <see cref="Program"/> to run a single one.</summary>
public sealed class MultiNodeTests
{
    /// <summary>
    /// xUnit runs the rows of a theory one after the other. So the first row runs all specs side by side, and each row reports one.
    /// </summary>
    private static readonly Lazy<Task<IReadOnlyCollection<SpecResult>>> Results = new(() =>
        new SpecRunner().RunAsync(SpecRunner.Specs, TextWriter.Null));

    public static TheoryData<string> Specs => [.. SpecRunner.Specs.Select(spec => spec.Name)];

    [Theory]
    [MemberData(nameof(Specs))]
    public async Task Nodes_should_agree_in(string spec)
    {
        var result = (await Results.Value).Single(result => result.Spec == spec);
        Assert.True(result.HasPassed, result.Failure);
    }
}
