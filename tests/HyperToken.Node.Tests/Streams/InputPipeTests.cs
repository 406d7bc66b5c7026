using System.IO.Pipes;
using HyperToken.Node.Streams;
using HyperToken.Node.Up.Input;

namespace HyperToken.Node.Tests.Streams;

public sealed class InputPipeTests
{
    [LinuxFact]
    public async Task After_the_stop_whole_lines_should_be_read_and_the_writer_should_get_an_error()
    {
        using var writer = new AnonymousPipeServerStream(PipeDirection.Out);
        using var end = writer.ClientSafePipeHandle;
        writer.Write("one\nhalf a li"u8);
        var lines = new LineReader(new InputPipe(new Descriptor((int)end.DangerousGetHandle()), new CancellationToken(canceled: true)), 100);

        Assert.Equal("one", await lines.ReadAsync(CancellationToken.None));
        Assert.Null(await lines.ReadAsync(CancellationToken.None));
        Assert.True(new Descriptor((int)writer.SafePipeHandle.DangerousGetHandle()).WaitForClose(TimeSpan.FromSeconds(60)));
        Assert.Throws<IOException>(() => writer.Write("ne\n"u8));
    }
}
