namespace HyperToken.Listeners.Admin;

/// <summary>A metric with its values at one moment.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Type">Its type.</param>
/// <param name="Help">Its description; empty if it has none.</param>
/// <param name="Values">Its values, keyed by their formatted labels, such as <c>{name="value"}</c>.</param>
internal sealed record PrometheusMetric(string Name, PrometheusType Type, string Help, IReadOnlyDictionary<string, double> Values);
