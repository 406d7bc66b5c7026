namespace HyperToken.Inspection;

/// <summary>Thrown when a query is invalid. The message says why, and how to correct it.</summary>
public sealed class InspectionException : Exception
{
    /// <summary>Creates the exception.</summary>
    public InspectionException(string message)
        : base(message)
    {
    }
}
