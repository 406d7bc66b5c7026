using System.Text.Json.Serialization;
using HyperToken.Node.Reporting;

namespace HyperToken.Node.Peer.FileTransfer;

/// <summary>
/// Reports how many bytes of an outgoing file other peers have accepted. They forward the file to the rest of the network.
/// </summary>
internal sealed record FileProgressEvent(string Name, int Sent, int Bytes) : ProgramEvent("fileProgress")
{
    public override IEnumerable<string> ToLines() =>
        [Sent == Bytes
            ? $"sent {Name}, {NumberFormatter.Bytes(Bytes)}"
            : $"sending {Name}: {100L * Sent / Bytes} % of {NumberFormatter.Bytes(Bytes)}"];
}

/// <summary>Another peer has sent a file.</summary>
internal sealed record FileReceivedEvent(string From, string Name, int Bytes) : ProgramEvent("file")
{
    /// <summary>Where the file was saved, if it was.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Path { get; init; }

    public override IEnumerable<string> ToLines() =>
        [$"{From[..8]} sent {Name}, {NumberFormatter.Bytes(Bytes)}{(Path is null ? "" : $", saved as {Path}")}"];
}
