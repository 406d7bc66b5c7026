using System.IO.Pipelines;
using Akka.Actor;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;
using HyperToken.Transport;
using HyperToken.Transport.ByteStreams;

namespace HyperToken.Benchmarks.SlowLinks;

/// <summary>The other side of one pipe link, without a peer behind it.</summary>
internal sealed class FarEnd(HyperTokenExtension extension, PeerId remote)
{
    public static readonly Contact Self = new(PeerId.Derive(9, 9));
    private static readonly TimeSpan CutInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan TrickleInterval = TimeSpan.FromMilliseconds(100);
    private const int TrickleBytes = 102;

    /// <summary>Links cut so far.</summary>
    public int Cuts { get; private set; }

    /// <summary>Connects and sends a hello and an unsolicited pong, so that the publisher adds this end as a contact.</summary>
    public async Task<PipeByteStream> ConnectAsync()
    {
        var endpoint = extension.InProcessNetwork.Listen(Self, ActorRefs.Nobody);
        if (!extension.InProcessNetwork.TryConnect(endpoint, remote, extension.Settings.Link, out var stream))
            throw new InvalidOperationException("The publisher is not there.");

        await new FrameWriter(stream.Output, 1 << 20)
            .WriteAsync(
                [FrameCodec.Encode(new HelloFrame(Self) { Abilities = LinkAbilities.All }), FrameCodec.Encode(new PongFrame(1))], null);
        return stream;
    }

    /// <summary>Behaves like the given kind of receiver until cancelled.</summary>
    public Task RunAsync(PipeByteStream stream, Receiver receiver, CancellationToken stop) => receiver switch
    {
        Receiver.Stops => Task.CompletedTask,
        Receiver.Trickles => TrickleAsync(stream.Input, stop),
        Receiver.IsCut => CutAsync(stream, stop),
        _ => ReadAsync(stream.Input, long.MaxValue, stop),
    };

    private static async Task TrickleAsync(PipeReader input, CancellationToken stop)
    {
        while (await WaitAsync(TrickleInterval, stop))
            await ReadAsync(input, TrickleBytes, stop);
    }

    private async Task CutAsync(PipeByteStream stream, CancellationToken stop)
    {
        while (await WaitAsync(CutInterval, stop))
        {
            // A truncated frame: the length prefix announces more bytes than follow.
            await stream.Output.WriteAsync(new byte[] { 0, 0, 1, 0, 1, 6, 2, 3 }, CancellationToken.None);
            stream.Close(LinkCloseReason.Gone);
            extension.InProcessNetwork.Release(Self.Id);
            Cuts++;
            stream = await ConnectAsync();
        }
    }

    private static async Task ReadAsync(PipeReader input, long bytes, CancellationToken stop)
    {
        try
        {
            while (bytes > 0)
            {
                var read = await input.ReadAsync(stop);
                var taken = Math.Min(bytes, read.Buffer.Length);
                input.AdvanceTo(read.Buffer.GetPosition(taken));
                bytes -= taken;
                if (read.IsCompleted)
                    return;
            }
        }
        catch (OperationCanceledException)
        {
        }
    }

    private static async Task<bool> WaitAsync(TimeSpan span, CancellationToken stop)
    {
        await Task.Delay(span, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !stop.IsCancellationRequested;
    }
}
