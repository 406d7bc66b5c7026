using System.Net;
using System.Text;
using HyperToken.Overlay.Broadcast;
using HyperToken.Peers;
using HyperToken.Relay.Overlay;

namespace HyperToken.EndToEnd.Tests.Applications;

/// <summary>A peer that rejects the lines that begin with "junk", and prints the others.</summary>
internal static class ValidatingPeer
{
    public static async Task RunAsync(string seed)
    {
        using var system = Embedded.CreateSystem();
        await using var listener = await OverlayListener.StartAsync(new IPEndPoint(IPAddress.Loopback, 0));
        var peer = await Embedded.ListenAsync(system, listener, seed, new PeerOptions { Validator = Validate });
        await peer.SubscribeAsync(peerEvent =>
        {
            if (peerEvent is MessageReceived { Body: var body })
                Console.WriteLine($"got {Encoding.UTF8.GetString(body.Payload.Span)}");
        });
        Console.WriteLine($"has the id {peer.Id}");
        await Embedded.PauseAsync($"listens at {listener.Endpoint}");

        await peer.BroadcastAsync("line", "from the validating peer"u8.ToArray());
        await Embedded.PauseAsync("published");
    }

    private static ValueTask<MessageVerdict> Validate(EnvelopeBody message, CancellationToken stop) =>
        new(message.Payload.Span.StartsWith("junk"u8) ? MessageVerdict.Reject("It is junk.") : MessageVerdict.Accept);
}
