namespace HyperToken.Inspection;

/// <summary>The admin endpoint's query for the tree of a broadcast.</summary>
internal sealed class TraceQuery(NetworkStatus status) : IInspectionQuery
{
    public const string QueryName = "trace";
    public const string Description = "sends one traced broadcast, and shows its tree";

    public string Name => QueryName;

    public string Does => Description;

    public bool AsksOthers => true;

    public async Task<object> AnswerAsync(string argument, CancellationToken stop) => argument.Length == 0
        ? await status.Tracer.TraceAsync(stop).ConfigureAwait(false)
        : throw new InspectionException($"'{Name}' takes no argument, but '{argument}' was given.");
}
