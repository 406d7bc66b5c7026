using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Claims;

/// <summary>The application's call to get or put a record. Its arguments are checked, so it is safe to pass to a peer.</summary>
internal sealed class NamedRecordCall
{
    private NamedRecordCall(in PeerId author, string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        if (NamedRecordKey.FindProblem(name) is { } problem)
            throw new ArgumentException(problem, nameof(name));

        Key = NamedRecordKey.Of(author, name);
        Name = name;
    }

    public PeerId Key { get; }

    public string Name { get; }

    /// <summary>Null for a get.</summary>
    public KeyPair? Author { get; private init; }

    public ReadOnlyMemory<byte> Value { get; private init; }

    public TimeSpan Lifetime { get; private init; }

    /// <exception cref="ArgumentException">The name is invalid.</exception>
    public static NamedRecordCall Get(in PeerId author, string name) => new(author, name);

    /// <exception cref="ArgumentException">The name is invalid, the value is too long, or the lifetime is out of range.</exception>
    public static NamedRecordCall Put(KeyPair author, string name, ReadOnlySpan<byte> value, TimeSpan lifetime)
    {
        if (value.Length > Claim.MaxValueLength)
            throw new ArgumentException(
                $"The value of a record can have at most {Claim.MaxValueLength} bytes, but this one has {value.Length}.", nameof(value));
        if (lifetime < Claim.MinLifetime || lifetime > Claim.MaxLifetime)
            throw new ArgumentOutOfRangeException(
                nameof(lifetime), lifetime, $"A record must last for 1 minute to {Claim.MaxLifetime.Days} days.");

        return new NamedRecordCall(author.Id, name) { Author = author, Value = value.ToArray(), Lifetime = lifetime };
    }
}
