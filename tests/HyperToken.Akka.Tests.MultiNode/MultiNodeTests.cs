using HyperToken.MultiNode.Kit;
using HyperToken.MultiNode.Specs;

namespace HyperToken.MultiNode;

/// <summary>Runs every spec for <c>dotnet test</c>. Use <see cref="Program"/> to run a single one.</summary>
public sealed class MultiNodeTests
{
    /// <summary>The one spec that is part of a test of the whole solution.</summary>
    private static readonly Batch Quick = new([typeof(MinorityCutOffSpec)]);

    private static readonly Batch Slow =
        new([typeof(DurableOrdersSpec), typeof(KilledNodeSpec), typeof(RollingRestartSpec), typeof(SupernodeCrashSpec)]);

    private static readonly Batch Nightly = new([.. SpecRunner.Specs.Except(Quick.Specs).Except(Slow.Specs)]);

    public static TheoryData<string> SlowSpecs => [.. Slow.Specs.Select(spec => spec.Name)];

    public static TheoryData<string> NightlySpecs => [.. Nightly.Specs.Select(spec => spec.Name)];

    [Fact]
    public Task Nodes_should_agree_after_a_partition() => Quick.AssertPassedAsync(nameof(MinorityCutOffSpec));

    [Theory]
    [Trait("Category", "Slow")]
    [MemberData(nameof(SlowSpecs))]
    public Task Nodes_should_agree_in(string spec) => Slow.AssertPassedAsync(spec);

    [Theory]
    [Trait("Category", "Slow")]
    [Trait("Run", "Nightly")]
    [MemberData(nameof(NightlySpecs))]
    public Task Nodes_should_also_agree_in(string spec) => Nightly.AssertPassedAsync(spec);

    /// <summary>
    /// xUnit runs the rows of a theory one after the other. So the first row runs all specs side by side, and each row reports one.
    /// </summary>
    private sealed class Batch(Type[] specs)
    {
        private readonly Lazy<Task<IReadOnlyCollection<SpecResult>>> _results = new(() =>
            new SpecRunner().RunAsync(specs, TextWriter.Null));

        public Type[] Specs => specs;

        public async Task AssertPassedAsync(string spec)
        {
            var result = (await _results.Value).Single(result => result.Spec == spec);
            Assert.True(result.HasPassed, result.Failure);
        }
    }
}
