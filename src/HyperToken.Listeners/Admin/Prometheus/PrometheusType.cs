namespace HyperToken.Listeners.Admin;

/// <summary>The types of metrics that are written for Prometheus.</summary>
internal enum PrometheusType
{
    /// <summary>A value that only grows, until its source restarts.</summary>
    Counter = 0,

    /// <summary>A value that goes up and down.</summary>
    Gauge,
}
