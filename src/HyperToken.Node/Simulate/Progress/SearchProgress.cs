namespace HyperToken.Node.Simulate.Progress;

/// <summary>The progress of <c>simulate --search</c>, which simulates one scenario for each random seed.</summary>
/// <param name="Done">Random seeds that have been run.</param>
/// <param name="Count">Random seeds to run in all.</param>
/// <param name="Findings">The number of invariant violations found so far.</param>
/// <param name="Elapsed">The wall-clock time since the start.</param>
internal sealed record SearchProgress(int Done, int Count, int Findings, TimeSpan Elapsed)
{
    public override string ToString()
    {
        var seconds = Elapsed.TotalSeconds;
        var text = FormattableString.Invariant(
            $"fault search: {Done} of {Count} seeds, findings: {Findings}, {Done / seconds:0.0} seeds/s");
        return Done == Count ? text : FormattableString.Invariant($"{text}, {seconds / Done * (Count - Done):0} s left");
    }
}
