namespace HyperToken.Benchmarks.Protocol;

/// <summary>The location of the target ids.</summary>
public enum TargetKind
{
    /// <summary>Anywhere in the id space, as in a lookup by a distant peer.</summary>
    Random,

    /// <summary>Close to the table's owner, as at the end of a lookup. Every bucket has to be searched.</summary>
    NearSelf,
}
