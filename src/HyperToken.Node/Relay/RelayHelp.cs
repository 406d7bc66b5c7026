using HyperToken.Node.CommandLine;
using HyperToken.Node.Peer;

namespace HyperToken.Node.Relay;

/// <summary>What the help of <c>relay</c> says below its options.</summary>
internal static class RelayHelp
{
    public const string Text = $"""
        {JoinOptions.Help}

        {EnvironmentOptions.Help}

        Clients connect as they do to HyperToken's original relay: new PeerConnection("ws://127.0.0.1:3000"). Clients of all joined relays see and reach each other. GET /health tells how many there are.

        The relay runs until Ctrl-C, SIGTERM or SIGHUP, then tells its clients and leaves the network in order.

        {NetworkOptions.ExitCodes}

        Examples:
          A first relay, and a second one that joins it:
            hypertoken relay
            hypertoken relay --listen 127.0.0.1:3001 --join ws://127.0.0.1:3000
          A relay that other machines reach, and that keeps its id:
            hypertoken relay --key relay.key --listen 0.0.0.0:3000 \
              --advertise ws://relay1.example:3000/overlay
          With TLS, for clients that connect to wss://127.0.0.1:3000:
            hypertoken relay --certificate cert.pem --certificate-key key.pem
          With limits on who may connect and how much a client may send:
            hypertoken relay --config hocon/relay.conf

        """;
}
