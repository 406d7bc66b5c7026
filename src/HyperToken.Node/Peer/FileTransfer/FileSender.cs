using Akka.Actor;
using HyperToken.Node.Reporting;
using HyperToken.Storage;

namespace HyperToken.Node.Peer.FileTransfer;

/// <summary>Broadcasts files, one after the other.</summary>
internal sealed class FileSender(IReadOnlyList<FileToSend> files, EventWriter output)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    /// <summary>Sends all files, and reports those that cannot be sent.</summary>
    /// <param name="peer">The peer.</param>
    /// <param name="joined">Completes when the peer has joined its network, or has tried to.</param>
    /// <param name="stop">Cancels the files that have not begun. A leaving peer still sends one that has.</param>
    public async Task RunAsync(HyperTokenPeer peer, Task joined, CancellationToken stop)
    {
        foreach (var file in files)
        {
            try
            {
                await joined.WaitAsync(stop);
                await WaitForPeersAsync(peer, file, stop);
                var content = await File.ReadAllBytesAsync(file.Path, stop);
                await peer.BroadcastAsync(file.Type, content, new FileProgress(file.Name, output), CancellationToken.None);
            }
            catch (LogFileException unsaved)
            {
                // The file was sent, but the log could not save it.
                output.Report(new ErrorEvent($"{file.Name}: {unsaved.Message}"));
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException or PeerBusyException
                or AskTimeoutException)
            {
                output.Report(new ErrorEvent($"{file.Name} was not sent: {failure.Message}"));
            }
            catch (Exception end) when (end is OperationCanceledException or PeerUnavailableException)
            {
                output.Report(new ErrorEvent($"{file.Name} may not arrive, because the peer stopped before others had all of it."));
            }
        }
    }

    /// <summary>Waits until the peer knows another peer. The first peer of a network starts alone.</summary>
    private async Task WaitForPeersAsync(HyperTokenPeer peer, FileToSend file, CancellationToken stop)
    {
        for (var isFirstCheck = true; await IsAloneAsync(peer); isFirstCheck = false)
        {
            if (isFirstCheck)
                output.Report(new PeerWarningEvent($"{file.Name} waits, because this peer knows no other yet."));

            await Task.Delay(PollInterval, stop);
        }
    }

    private static async Task<bool> IsAloneAsync(HyperTokenPeer peer)
    {
        var report = await peer.InspectAsync();

        // A leaf that has a primary supernode is not alone, even if its routing table is empty.
        return report.Table.Count == 0 && report.Role?.Snapshot.Primary is null;
    }
}
