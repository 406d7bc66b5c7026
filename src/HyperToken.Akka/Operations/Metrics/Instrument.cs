namespace HyperToken.Operations;

/// <summary>Defines a metric whose values are read from a report.</summary>
/// <typeparam name="TReport">The type of the report.</typeparam>
/// <param name="Kind">How its values behave.</param>
/// <param name="Name">The name of the instrument.</param>
/// <param name="Unit">The unit, as OpenTelemetry writes it.</param>
/// <param name="Description">Describes the instrument in one sentence.</param>
/// <param name="Read">Reads the values from a report. Returns none if the metric does not apply.</param>
internal record Instrument<TReport>(
    InstrumentKind Kind, string Name, string Unit, string Description, Func<TReport, IEnumerable<Reading>> Read);
