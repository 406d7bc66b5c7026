using System.IO.Pipelines;

namespace HyperToken.Transport.ByteStreams;

/// <summary>One side of a connection inside a process. Two byte pipes do what a socket does between processes.</summary>
internal sealed class PipeByteStream : IByteStream
{
    private PipeByteStream(string remoteName, PipeReader input, PipeWriter output)
    {
        RemoteName = remoteName;
        Input = input;
        Output = output;
    }

    public string RemoteName { get; }

    public PipeReader Input { get; }

    public PipeWriter Output { get; }

    /// <summary>Creates both sides of a connection.</summary>
    /// <param name="near">The name of the near side, as the far side sees it.</param>
    /// <param name="far">The name of the far side, as the near side sees it.</param>
    /// <param name="bufferBytes">How many bytes a pipe holds before its writer waits.</param>
    public static (PipeByteStream AtNear, PipeByteStream AtFar) CreatePair(string near, string far, int bufferBytes)
    {
        var options = new PipeOptions(
            // The reader only hands frames on, which takes less time than a switch to another thread.
            readerScheduler: PipeScheduler.Inline,
            writerScheduler: PipeScheduler.ThreadPool,
            pauseWriterThreshold: bufferBytes,
            resumeWriterThreshold: bufferBytes / 2,
            useSynchronizationContext: false);
        var nearToFar = new Pipe(options);
        var farToNear = new Pipe(options);
        return (new PipeByteStream(far, farToNear.Reader, nearToFar.Writer), new PipeByteStream(near, nearToFar.Reader, farToNear.Writer));
    }

    /// <summary>Does nothing: the pipes are the only resource, and they are already completed.</summary>
    public void ReleaseConnection()
    {
    }

    /// <summary>Closes a side that no link uses yet. The other side finds the end of its stream.</summary>
    public void Close(LinkCloseReason reason)
    {
        Input.Complete();
        Output.Complete();
    }
}
