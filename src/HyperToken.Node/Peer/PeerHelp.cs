using HyperToken.Node.CommandLine;

namespace HyperToken.Node.Peer;

/// <summary>What the help of <c>peer</c> says below its options.</summary>
internal static class PeerHelp
{
    public const string Text = $"""
        {JoinOptions.Help}

        {EnvironmentOptions.Help}

        The peer runs until Ctrl-C, SIGTERM or SIGHUP and then leaves the network in order. The end of its input does not stop it.

        {NetworkOptions.ExitCodes}

        Examples:
          A first peer, and a second one that joins it:
            hypertoken peer
            hypertoken peer --listen 127.0.0.1:4101 --join ws://127.0.0.1:4100
          A peer that others reach from other machines, and that keeps its id:
            hypertoken peer --key peer.key --listen 0.0.0.0:4100 \
              --advertise ws://peer1.example:4100/overlay
          A peer behind a firewall:
            hypertoken peer --leaf --join wss://relay.example
          A file for everybody, and a peer that keeps what others send:
            hypertoken peer --join wss://relay.example --send-file film.mp4
            hypertoken peer --join wss://relay.example --save-files received
          A peer that prints what it has missed while it did not run:
            hypertoken peer --join wss://relay.example --message-log log.db --subscription mine
          A peer that 'hypertoken inspect 127.0.0.1:9100' can look into:
            hypertoken peer --admin 127.0.0.1:9100

        """;
}
