using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;

namespace HyperToken;

/// <summary>One version of the value that an author has put under a name. This peer has verified the author's signature.</summary>
public sealed class NamedRecord
{
    private readonly Claim _stored;

    internal NamedRecord(Claim stored) => _stored = stored;

    /// <summary>The id of the key that has signed it. Nobody else can replace it.</summary>
    public PeerId Author => _stored.Author;

    /// <summary>The name. Each author has names of its own.</summary>
    public string Name => _stored.Record!.Name;

    /// <summary>The value.</summary>
    public ReadOnlyMemory<byte> Value => _stored.Value;

    /// <summary>A number that grows with each put, by any amount.</summary>
    public long Version => _stored.Record!.Version;

    /// <summary>The date from which the record is no longer found, in whole seconds.</summary>
    public DateTimeOffset Until => _stored.ValueUntil;
}
