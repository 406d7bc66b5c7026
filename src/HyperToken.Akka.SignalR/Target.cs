namespace HyperToken.SignalR;

/// <summary>Names the receivers of a message within one hub. Each node registers the targets for which it has a connection.</summary>
internal static class Target
{
    public const string All = "all";

    private const string ConnectionPrefix = "connection/";

    public static string Connection(string id) => ConnectionPrefix + (id ?? throw new ArgumentNullException(nameof(id)));

    public static string Group(string name) => "group/" + (name ?? throw new ArgumentNullException(nameof(name)));

    public static string User(string id) => "user/" + (id ?? throw new ArgumentNullException(nameof(id)));

    /// <summary>Returns a target that no other node has, for the responses to this node's requests.</summary>
    public static string NewNode() => $"node/{Guid.NewGuid():N}";

    public static bool IsConnection(string target) => target.StartsWith(ConnectionPrefix, StringComparison.Ordinal);
}
