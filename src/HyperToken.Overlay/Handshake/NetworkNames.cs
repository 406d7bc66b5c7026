using System.Buffers;

namespace HyperToken.Overlay.Handshake;

/// <summary>
/// The name of a peer's network, followed by further names that the peer accepts. Two peers link if one of them accepts the other's own
/// name. A further name that they merely share is not enough, or two networks would merge while both still accept the empty name.
/// </summary>
internal sealed record NetworkNames
{
    public const int MaxNames = 8;
    public const int MaxLength = 64;
    public const int MaxTextLength = (MaxNames * (MaxLength + 1)) - 1;

    public static readonly string Rule =
        $"up to {MaxNames} names, each of at most {MaxLength} ASCII letters, digits and the characters . - _ (\"\" is the empty name)";

    private static readonly SearchValues<char> Allowed =
        SearchValues.Create("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789.-_");

    private NetworkNames(string text) => Text = text;

    /// <summary>The empty name alone, which a peer has by default.</summary>
    public static NetworkNames None { get; } = new("");

    /// <summary>The names with commas between them, as they are on the wire.</summary>
    public string Text { get; }

    public string Own => All[0];

    public string[] All => Text.Split(',');

    /// <summary>Returns null if the names break the <see cref="Rule"/>.</summary>
    public static NetworkNames? Of(IReadOnlyCollection<string> names) =>
        names.Count <= MaxNames && names.All(name => name.Length <= MaxLength && !name.AsSpan().ContainsAnyExcept(Allowed))
            ? new NetworkNames(string.Join(',', names))
            : null;

    /// <summary>
    /// Reads <c>a,b</c>, in which the empty name is <c>""</c>. Returns null if that is invalid: a stray comma must not open the network to
    /// all peers without a name.
    /// </summary>
    public static NetworkNames? Parse(string text) =>
        text.Length == 0 ? None
        : text.Split(',', StringSplitOptions.TrimEntries) is var names && names.Contains("") ? null
        : Of([.. names.Select(name => name == "\"\"" ? "" : name)]);

    public bool LinksWith(NetworkNames other) => All.Contains(other.Own) || other.All.Contains(Own);

    /// <summary>Describes the network for a message.</summary>
    public override string ToString() => Own.Length == 0 ? "a network without a name" : $"the network '{Own}'";
}
