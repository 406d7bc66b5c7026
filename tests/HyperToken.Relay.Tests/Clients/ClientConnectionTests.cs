using System.IO.Pipelines;
using System.Text;
using Akka.Actor;
using HyperToken.Overlay;
using HyperToken.Relay.Clients;
using HyperToken.Rooms.Relaying;

namespace HyperToken.Relay.Tests.Clients;

public sealed class ClientConnectionTests
{
    private readonly SharedRelayState _shared = new(null!, new ClientSettings());
    private readonly ClientWriter _writer = new(ActorRefs.Nobody);

    [Fact]
    public async Task A_reader_that_waits_for_the_relay_should_find_out_that_the_connection_has_ended()
    {
        var isAborted = false;
        var connection = new ClientConnection(_shared, Stream.Null, () => isAborted = true);
        ValueTask taken;
        do
            taken = connection.Credit.AcquireAsync(1000);
        while (taken.IsCompleted);

        connection.Abort();
        await taken.AsTask().WaitAsync(Poll.Timeout);
        Assert.True(isAborted);
    }

    [Theory]
    [InlineData(2, false)]
    [InlineData(0, true)]
    public void Only_a_page_should_outlast_the_stall_limit_by_responding_and_only_while_it_does(int moduleVersion, bool isTooSlow)
    {
        var connection = OpenWithStalledWrite(moduleVersion);
        var now = _shared.Clock.Now + _shared.Settings.StallLimit;
        connection.KeepAlive.RecordActivity();

        Assert.Equal(isTooSlow, connection.CheckHealth(now));
        Assert.True(connection.CheckHealth(now + _shared.Settings.StallLimit));
    }

    [Fact]
    public void A_long_message_should_hold_up_other_clients_only_while_it_is_queued()
    {
        var connection = OpenWithStalledWrite(moduleVersion: 2);
        connection.Send(new byte[100], Opcode.Text, Urgency.Certain);
        Assert.False(_writer.NeedsBackPressure(Instant.Zero));

        connection.Send(new byte[3 << 20], Opcode.Text, Urgency.Certain);
        Assert.True(_writer.NeedsBackPressure(Instant.Zero));
    }

    [Theory]
    [InlineData(0, false, "")]
    [InlineData(1, false, "")]
    [InlineData(2, false, """{"type":"relay:relays","relays":[]}""")]
    [InlineData(2, true, "{}")]
    public void An_upload_should_be_confirmed_once_by_a_message_that_the_client_understands(int version, bool joinsParts, string expected)
    {
        using var stream = new MemoryStream();
        var connection = new ClientConnection(_shared, stream, () => { }) { ModuleVersion = version, JoinsParts = joinsParts };
        connection.Open(_writer);

        Assert.Equal(["", expected, ""], new[] { ClientKeepAlive.BytesPerConfirmation - 1, 1, 1 }.Select(bytes =>
        {
            stream.SetLength(0);
            connection.KeepAlive.RecordUpload(bytes);
            connection.CheckHealth(_shared.Clock.Now);
            _writer.Write(connection);
            return Encoding.UTF8.GetString([.. stream.ToArray().Skip(2)]);
        }));
    }

    /// <summary>Returns a connection that has begun to write the longest broadcast of a page.</summary>
    private ClientConnection OpenWithStalledWrite(int moduleVersion)
    {
        var unread = new Pipe(new PipeOptions(pauseWriterThreshold: 1, resumeWriterThreshold: 1));
        var connection = new ClientConnection(_shared, unread.Writer.AsStream(), () => { }) { ModuleVersion = moduleVersion };
        connection.Open(_writer);
        connection.Send(new byte[5 << 20], Opcode.Text, Urgency.Certain);
        _writer.Write(connection);
        return connection;
    }
}
