using HyperToken.Inspection;

namespace HyperToken.Operations;

/// <summary>The query for traces. A channel's name may be any text, so it is a parameter and not the query's argument.</summary>
internal interface ITraceQuery : IInspectionQuery
{
    /// <summary>The argument that asks for a channel. A release without channels refuses it, whereas it would ignore a parameter.</summary>
    const string ChannelArgument = "channel";

    const string NameParameter = "name";

    /// <inheritdoc cref="BroadcastTracer.TraceAsync(string, CancellationToken)"/>
    Task<object> TraceChannelAsync(string channel, CancellationToken stop);
}
