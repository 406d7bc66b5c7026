using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;
using HyperToken.Transport;
using HyperToken.Transport.ByteStreams;

namespace HyperToken.Tests.Pipes;

/// <summary>The other side of a pipe link, played by a test: reads when told to, and writes what it likes.</summary>
internal sealed class FarEnd
{
    public static readonly Contact Self = new(PeerId.Derive(9, 9));
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(30);
    private readonly PipeByteStream _stream;
    private readonly FrameReader _reader;
    private readonly FrameWriter _writer;

    public FarEnd(PipeByteStream stream)
    {
        _stream = stream;
        _reader = new FrameReader(stream.Input, FrameCodec.DefaultMaxFrameBytes);
        _writer = new FrameWriter(stream.Output, 1 << 20);
    }

    /// <summary>Returns false only at the end of the stream.</summary>
    public ValueTask<bool> WriteAsync(Frame frame) => _writer.WriteAsync([FrameCodec.Encode(frame)], null);

    public ValueTask<bool> WriteCloseReasonAsync(LinkCloseReason reason) => _writer.WriteAsync([], reason);

    public static HelloFrame HelloOf(Contact contact) => new(contact) { Abilities = LinkAbilities.Required };

    public ValueTask<bool> HelloAsync() => WriteAsync(HelloOf(Self));

    public async Task WriteBytesAsync(params byte[] bytes) => await _stream.Output.WriteAsync(bytes);

    /// <summary>Ends this side's output, even in the middle of a frame.</summary>
    public void Cut() => _stream.Output.Complete();

    /// <summary>As when the process at the other end dies.</summary>
    public void Crash() => _stream.Close(LinkCloseReason.Gone);

    public async Task<FrameReadResult> ReadAsync() => await _reader.NextAsync().AsTask().WaitAsync(WaitTimeout);

    /// <summary>Reads frames until one of this kind comes.</summary>
    public async Task<TFrame> ReadAsync<TFrame>()
        where TFrame : Frame
    {
        while (true)
        {
            var read = await ReadAsync();
            Assert.Null(read.End);
            Assert.Equal(FrameError.None, FrameCodec.TryDecode(read.Frame, FrameCodec.DefaultMaxFrameBytes, out var frame));
            if (frame is TFrame wanted)
                return wanted;
        }
    }

    /// <summary>Reads to the end of the stream.</summary>
    public async Task<StreamEnd> ReadToEndAsync()
    {
        while (true)
        {
            if ((await ReadAsync()).End is not { } end)
                continue;

            // As a real link does. Otherwise a last write that has filled the pipe would never end.
            _reader.Complete();
            return end;
        }
    }
}
