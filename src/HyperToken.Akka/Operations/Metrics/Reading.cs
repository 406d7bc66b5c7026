using System.Diagnostics.Metrics;
using HyperToken.Metrics;

namespace HyperToken.Operations;

/// <summary>A value of an instrument, with the attributes that distinguish it from the other values of the same instrument.</summary>
internal readonly record struct Reading(double Value, params KeyValuePair<string, object?>[] Tags)
{
    public Reading(double value, string tag, string tagValue)
        : this(value, new KeyValuePair<string, object?>(tag, tagValue))
    {
    }

    public static implicit operator Reading(double value) => new(value);

    /// <summary>Creates an integer measurement, tagged with the peer.</summary>
    public Measurement<long> ToLongMeasurement(string peer) => new((long)Value, TagsWith(peer));

    /// <summary>Creates a floating-point measurement, tagged with the peer.</summary>
    public Measurement<double> ToDoubleMeasurement(string peer) => new(Value, TagsWith(peer));

    private KeyValuePair<string, object?>[] TagsWith(string peer) => [new(PeerMetrics.PeerTag, peer), .. Tags];
}
