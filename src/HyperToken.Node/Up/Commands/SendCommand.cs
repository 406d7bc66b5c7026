using System.Diagnostics;
using System.Text;
using HyperToken.Node.Reporting;

namespace HyperToken.Node.Up.Commands;

internal sealed class SendCommand : ISlashCommand
{
    private const string MessageType = "line";

    public string Usage => "/send PEER TEXT";

    public string Description => "sends TEXT as a direct message from a random peer to PEER";

    public async Task<ProgramEvent> RunAsync(string argument, SlashContext context, CancellationToken stop)
    {
        var end = argument.IndexOf(' ');
        if (end < 0)
            throw new SlashCommandException("name a peer and a text, as in /send 7 hello");

        var to = PeerResolver.Resolve(argument[..end], context.Network);
        var from = context.Network.RandomPeer(except: to.Id);

        // RandomPeer returns the excluded peer if no other is live.
        if (from == to)
            throw new SlashCommandException("there is no other peer that could send it");

        var payload = Encoding.UTF8.GetBytes(argument[end..].TrimStart());
        var start = Stopwatch.GetTimestamp();
        var outcome = await from.Peer.SendAsync(to.Id, MessageType, payload);
        return new SendEvent(
            from.Id.ToString(), to.Id.ToString(), payload.Length, outcome, Math.Round(
                Stopwatch.GetElapsedTime(start).TotalMilliseconds, 3));
    }
}
