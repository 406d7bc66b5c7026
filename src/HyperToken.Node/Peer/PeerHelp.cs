using HyperToken.Node.CommandLine;

namespace HyperToken.Node.Peer;

/// <summary>The help text below the options of <c>peer</c>.</summary>
internal static class PeerHelp
{
    public const string Text = $"""
        {JoinOptions.Help}

        {EnvironmentOptions.Help}

        The peer runs until Ctrl-C, SIGTERM or SIGHUP, then leaves the network gracefully. It keeps running when its input ends.
        To send lines and exit, use 'hypertoken publish'.

        {NetworkOptions.ExitCodesHelp}

        Examples:
          A first peer, and a second one that joins it:
            hypertoken peer
            hypertoken peer --listen 127.0.0.1:4101 --join ws://127.0.0.1:4100
          A peer that is reachable from other machines and has a stable id:
            hypertoken peer --key peer.key --listen 0.0.0.0:4100 --secret-file secret
          A peer behind a firewall:
            hypertoken peer --leaf --join wss://relay.example --secret-file secret
          A peer that broadcasts a file, and one that saves received files:
            hypertoken peer --join wss://relay.example --secret-file secret --send-file film.mp4
            hypertoken peer --join wss://relay.example --secret-file secret --save-files received
          A peer that catches up on the broadcasts it missed while it was down:
            hypertoken peer --join wss://relay.example --secret-file secret --message-log log.db --subscription mine
          A peer with an admin endpoint, for 'hypertoken status' and a web page:
            hypertoken peer --admin

        """;
}
