using HyperToken.Node.CommandLine;
using HyperToken.Node.Peer;

namespace HyperToken.Node.Relay;

/// <summary>The help text below the options of <c>relay</c>.</summary>
internal static class RelayHelp
{
    public const string Text = $"""
        {JoinOptions.Help}

        {EnvironmentOptions.Help}

        Clients connect as they do to HyperToken's original relay: new PeerConnection("ws://127.0.0.1:3000").
        The clients of all joined relays can see and reach each other.
        GET /health returns the number of clients.

        The relay runs until Ctrl-C, SIGTERM or SIGHUP, then notifies its clients and leaves the network gracefully.

        {NetworkOptions.ExitCodesHelp}

        Examples:
          A first relay, and a second one that joins it:
            hypertoken relay --secret-file secret
            hypertoken relay --secret-file secret \
              --listen 127.0.0.1:3001 --join ws://127.0.0.1:3000
          A relay that is reachable from other machines and has a stable id:
            hypertoken relay --key relay.key --listen 0.0.0.0:3000 \
              --secret-file secret \
              --advertise ws://relay1.example:3000/overlay
          With TLS, for clients that connect to wss://127.0.0.1:3000:
            hypertoken relay --certificate cert.pem --certificate-key key.pem
          With limits on who may connect and how much a client may send:
            hypertoken relay --config hocon/relay.conf

        """;
}
