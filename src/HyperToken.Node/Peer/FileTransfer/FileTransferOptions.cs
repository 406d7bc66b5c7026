using System.CommandLine;
using HyperToken.Common.UserInput;
using HyperToken.Node.CommandLine;

namespace HyperToken.Node.Peer.FileTransfer;

/// <summary>The options of <c>peer</c> for files.</summary>
internal sealed class FileTransferOptions
{
    private readonly Option<string[]> _send = new("--send-file")
    {
        Description = "Broadcast this file once the peer has joined; repeat the option to send several. "
            + "At most 16 MiB each, unless all peers raise broadcast.max-payload",
        HelpName = "FILE",
    };

    private readonly Option<string?> _save = new("--save-files")
    {
        Description = "Folder in which to save files received from other peers; created if it does not exist. "
            + "Without this option, received files are only reported",
        HelpName = "DIR",
    };

    private readonly Option<string?> _limit = new("--save-limit")
    {
        Description = "Maximum total size of the files in --save-files, such as 10GB; a file that does not fit is not saved. "
            + "The peer always leaves 5 % of the disk or 1 GB free, whichever is less",
        HelpName = "SIZE",
    };

    public FileTransferOptions()
    {
        _limit.Requires(_save, "--save-limit needs --save-files DIR");
        _limit.Validators.Add(result =>
        {
            if (result.GetValue(_limit) is { } limit && Units.ParseBytes(limit) is null)
                result.AddError($"--save-limit is '{limit}'; allowed: a size such as 500MB or 10GB");
        });
    }

    public Option[] All => [_send, _save, _limit];

    /// <summary>Validates and returns the files to send.</summary>
    /// <param name="parsed">The command line.</param>
    /// <param name="maxBytes">The maximum payload size.</param>
    /// <exception cref="UsageException">A file cannot be sent.</exception>
    public IReadOnlyList<FileToSend> FilesToSend(ParseResult parsed, int maxBytes) =>
        [.. (parsed.GetValue(_send) ?? []).Select(path => FileToSend.Check(path, maxBytes))];

    /// <summary>The folder for received files; null if they are not saved.</summary>
    /// <exception cref="UsageException">The folder is not writable.</exception>
    public DownloadFolder? OpenFolder(ParseResult parsed) => (parsed.GetValue(_save), parsed.GetValue(_limit)) switch
    {
        (null, _) => null,
        (var path, { } limit) when Units.ParseBytes(limit) is { } bytes => DownloadFolder.Open(path, bytes),
        var (path, _) => DownloadFolder.Open(path),
    };
}
