using HyperToken.Overlay.Broadcast;

namespace HyperToken.Node.Peer.FileTransfer;

/// <summary>
/// A file to broadcast. The message type is <c>file:</c> followed by the file name. The payload is the raw content, so other programs can
/// read it too.
/// </summary>
internal sealed record FileToSend(string Path)
{
    public const string TypePrefix = "file:";

    private static readonly int MaxNameLength = EnvelopeBody.MaxTypeLength - TypePrefix.Length;

    public string Name { get; } = System.IO.Path.GetFileName(Path);

    public string Type => TypePrefix + Name;

    /// <summary>Checks that the file can be sent, before the peer starts.</summary>
    /// <param name="path">The file.</param>
    /// <param name="maxBytes">The maximum payload size.</param>
    /// <exception cref="UsageException">The file cannot be sent.</exception>
    public static FileToSend Check(string path, int maxBytes)
    {
        try
        {
            if (Directory.Exists(path))
                throw new UsageException($"--send-file {path} is a folder. Name the files in it, each with its own --send-file.");

            // A symbolic link has a length of its own.
            var named = new FileInfo(path);
            var file = named.ResolveLinkTarget(returnFinalTarget: true) as FileInfo ?? named;
            if (file.Length == 0)
                throw new UsageException($"--send-file {path} is empty. Name a file with content.");
            if (file.Length > maxBytes)
                throw new UsageException(
                    $"--send-file {path} has {file.Length} bytes; allowed: "
                    + $"at most {maxBytes}, unless hypertoken.broadcast.max-payload allows more on all peers.");
            if (named.Name.Length > MaxNameLength)
                throw new UsageException(
                    $"--send-file {path} has a name of {named.Name.Length} characters; allowed: at most {MaxNameLength}.");

            using (file.OpenRead())
                return new FileToSend(path);
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new UsageException($"--send-file {path} cannot be read: {unreadable.Message} Name a readable file.");
        }
    }
}
