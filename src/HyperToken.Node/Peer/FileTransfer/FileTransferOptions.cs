using System.CommandLine;
using HyperToken.Node.CommandLine;
using HyperToken.UserInput;

namespace HyperToken.Node.Peer.FileTransfer;

/// <summary>The options of <c>peer</c> for files.</summary>
internal sealed class FileTransferOptions
{
    private readonly Option<string[]> _send = new("--send-file")
    {
        Description = "Broadcast this file once the peer has joined; repeat the option to send several",
        HelpName = "FILE",
    };

    private readonly Option<string?> _save = new("--save-files")
    {
        Description = "Folder that keeps the files which others send, created if it does not exist. Without it, the peer only tells of them",
        HelpName = "DIR",
    };

    private readonly Option<string?> _limit = new("--save-limit")
    {
        Description = "How much the files in that folder may take together, such as 10GB. In any case 5 % of the disk, or 1 GB if that is less, stay free",
        HelpName = "SIZE",
    };

    public FileTransferOptions()
    {
        _limit.Needs(_save, "--save-limit needs --save-files DIR");
        _limit.Validators.Add(result =>
        {
            if (result.GetValue(_limit) is { } limit && Units.ReadBytes(limit) is null)
                result.AddError($"--save-limit is '{limit}'; allowed: a size such as 500MB or 10GB");
        });
    }

    public Option[] All => [_send, _save, _limit];

    /// <summary>The checked files to send.</summary>
    /// <param name="parsed">The command line.</param>
    /// <param name="maxBytes">The longest payload of a message.</param>
    /// <exception cref="UsageException">One of them cannot be sent.</exception>
    public IReadOnlyList<FileToSend> ReadFiles(ParseResult parsed, int maxBytes) =>
        [.. (parsed.GetValue(_send) ?? []).Select(path => FileToSend.Check(path, maxBytes))];

    /// <summary>The folder for received files; null if they are not saved.</summary>
    /// <exception cref="UsageException">It cannot be written to.</exception>
    public FileFolder? OpenFolder(ParseResult parsed) => (parsed.GetValue(_save), parsed.GetValue(_limit)) switch
    {
        (null, _) => null,
        (var path, { } limit) when Units.ReadBytes(limit) is { } bytes => FileFolder.Open(path, bytes),
        var (path, _) => FileFolder.Open(path),
    };
}
