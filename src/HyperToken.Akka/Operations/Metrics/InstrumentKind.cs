namespace HyperToken.Operations;

/// <summary>How the values of an instrument behave.</summary>
internal enum InstrumentKind
{
    /// <summary>A whole number that only grows, until the peer restarts.</summary>
    Counter = 0,

    /// <summary>A whole number that grows and shrinks. The values of several peers can be added up.</summary>
    UpDownCounter,

    /// <summary>A value that cannot be added up over several peers.</summary>
    Gauge,
}
