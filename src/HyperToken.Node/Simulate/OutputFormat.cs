namespace HyperToken.Node.Simulate;

/// <summary>How results are printed.</summary>
internal enum OutputFormat
{
    /// <summary>Human-readable tables.</summary>
    Tables = 0,

    /// <summary>A JSON array.</summary>
    Json = 1,

    /// <summary>Comma-separated values.</summary>
    Csv = 2,

    /// <summary>Values with decimal commas, separated by semicolons.</summary>
    CsvWithDecimalComma = 3,
}
