using Microsoft.AspNetCore.SignalR;

namespace HyperToken.SignalR.Tests;

public sealed class EnvelopeTests
{
    private static readonly byte[] Wire = Convert.FromHexString("02" + "0174" + "0163" + "0172" + "02C3A4" + "010178" + "01016A02ABCD");

    [Fact]
    public void The_bytes_should_stay_as_they_are_and_allow_further_fields()
    {
        var envelope = new Envelope(EnvelopeKind.Invoke, "t")
        {
            CallId = "c",
            ReplyTo = "r",
            Group = "ä",
            Excluded = ["x"],
            Serialized = [new SerializedMessage("j", new byte[] { 0xAB, 0xCD })],
        };

        Assert.Equal(Wire, envelope.ToBytes());
        Assert.Equal(Wire, Envelope.Read([.. Wire, 1, 2, 3]).ToBytes());
    }

    [Fact]
    public void A_truncated_envelope_should_be_refused() =>
        Assert.All(Enumerable.Range(0, Wire.Length), length => Assert.NotNull(Record.Exception(() => Envelope.Read(Wire[..length]))));
}
