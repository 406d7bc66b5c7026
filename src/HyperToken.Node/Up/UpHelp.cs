using HyperToken.Node.Up.Broadcasts;
using HyperToken.Node.Up.Commands;

namespace HyperToken.Node.Up;

/// <summary>The help text below the options of <c>up</c>.</summary>
internal static class UpHelp
{
    public static string Text => $"""
        Input:
          Each line is broadcast by a random peer, or after /channel by a member. Up to {BroadcastWindow.Size} broadcasts run at a time.
          A broadcast is reported when all other peers have received it, or after {BroadcastWindow.DeliveryTimeout.TotalSeconds:0} s.
          A line that begins with / is a command. It waits until the broadcasts before it are reported, unless it ends in 'now'.

        Commands:
          {string.Join("\n  ", SlashCommands.Help())}

        Exit code:
          0  every broadcast and every /send was delivered
          1  a message was not delivered, or an error was reported, for example an unknown command
          2  wrong usage; one line on standard error says what is wrong and how to fix it

        Examples:
          hypertoken up                               100 peers; type lines
          seq 200 | hypertoken up --json              200 broadcasts, JSON output
          hypertoken up --peers 40 --strategy naive   full mesh
          hypertoken up --strategy supernode          supernodes and leaves; see /roles
          hypertoken up --links pipe                  messages sent as bytes
          hypertoken up --input script.txt --seed 7   lines and commands from a file
          hypertoken up --admin                       watch it at http://127.0.0.1:9100
          hypertoken up --config hocon/peer.conf      settings from a file

        """;
}
