using System.ComponentModel;

namespace HyperToken.Links;

/// <summary>How peers in the same process are linked.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum LinkKind
{
    /// <summary>A frame goes straight into the other peer's mailbox, without a byte stream.</summary>
    Direct = 0,

    /// <summary>Two bounded byte pipes, used as a socket would be.</summary>
    Pipe,
}
