using HyperToken.Inspection;

namespace HyperToken.Operations;

/// <summary>The admin endpoint's query for the tree of a broadcast.</summary>
internal sealed class TraceQuery(NetworkQuery network) : ITraceQuery
{
    public const string QueryName = "trace";
    public const string Description = "sends one traced broadcast, and shows its tree";

    public string Name => QueryName;

    public string Does => Description;

    public bool AsksOthers => true;

    public async Task<object> AnswerAsync(string argument, CancellationToken stop)
    {
        if (argument.Length > 0)
            throw new InspectionException($"'{Name}' takes no argument, but '{argument}' was given.");

        var status = await network.GetStatusAsync().ConfigureAwait(false);
        return await status.Tracer.TraceAsync(stop).ConfigureAwait(false);
    }

    public async Task<object> TraceChannelAsync(string channel, CancellationToken stop)
    {
        var status = await network.GetStatusAsync().ConfigureAwait(false);
        return await status.Tracer.TraceAsync(channel, stop).ConfigureAwait(false);
    }
}
