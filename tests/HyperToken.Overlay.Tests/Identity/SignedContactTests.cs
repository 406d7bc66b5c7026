using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Identity;

public sealed class SignedContactTests : IDisposable
{
    private const string Address = "ws://peer.example:4100/overlay";
    private readonly KeyPair _keys = KeyPair.Generate();

    public void Dispose() => _keys.Dispose();

    [Fact]
    public void A_contact_signed_by_another_implementation_should_hold()
    {
        var publicKey = Convert.FromHexString(
            "3059301306072a8648ce3d020106082a8648ce3d0301070342000405c57c7643e81fd8bc2b89244b7de164d98f7b854599d22c1823c2cbe977280aad3b31a25173"
            + "c7b4c93e231d5068e413fd8dc38db3bc88668f891fb355fb1129");
        var signature = Convert.FromHexString(
            "c3f0f97faa0e531043149cc3e0284af34ce54ad2cfd2883be4f006e94f5c1b45fbf715f3b84b25be7bb5090287b5643e91fd2c970064c3a0966b1b0da70ce3b2");
        var said = new Contact(PeerId.FromPublicKey(publicKey), Address, ContactMode.Server, (PlanSet)31, 1_765_000_000_000_000);
        Assert.True(Contact.FromWire(said, publicKey, signature).Verify());
    }

    [Fact]
    public void Nobody_should_be_able_to_change_what_a_peer_says_of_itself()
    {
        var signed = Contact.Sign(_keys, Address, sequence: 7);
        Assert.True(signed.Verify());
        var proof = signed.Proof!;
        Assert.All(
            new[]
            {
                new Contact(signed.Id, "ws://attacker.example/overlay", sequence: 7),
                new Contact(signed.Id, Address, ContactMode.Leaf, sequence: 7),
                new Contact(signed.Id, Address, plans: (PlanSet)1, sequence: 7),
                new Contact(signed.Id, Address, sequence: 8),
                new Contact(PeerId.Derive(1, 1), Address, sequence: 7),
            },
            changed => Assert.False(Contact.FromWire(changed, proof.PublicKey, proof.Signature).Verify()));
        Assert.False(new Contact(signed.Id, Address, sequence: 7).Verify());

        // The attacker's own signature with another peer's id.
        using var attacker = KeyPair.Generate();
        var own = Contact.Sign(attacker, Address, sequence: 7).Proof!;
        Assert.False(Contact.FromWire(new Contact(signed.Id, Address, sequence: 7), own.PublicKey, own.Signature).Verify());
    }

    [Fact]
    public void Another_mode_should_make_another_signed_version()
    {
        var signed = Contact.Sign(_keys, Address, sequence: 7);
        var leaf = signed.With(ContactMode.Leaf);
        Assert.Equal((ContactMode.Leaf, 8ul, true), (leaf.Mode, leaf.Sequence, leaf.Verify()));
        Assert.Same(leaf, signed.Follow(leaf));
        Assert.Same(leaf, leaf.Follow(signed));
        Assert.Null(signed.Follow(new Contact(signed.Id, Address, sequence: 9)));
        Assert.Null(signed.Follow(new Contact(PeerId.Derive(1, 1), Address, sequence: 9)));
    }

    [Fact]
    public void Key_and_signature_should_stand_behind_the_rest_on_the_wire()
    {
        var id = new PeerId(Enumerable.Range(32, 32).Select(i => (byte)i).ToArray());
        var signed = Contact.FromWire(
            new Contact(id, "ws://b:1", plans: (PlanSet)3, sequence: 9), new byte[] { 1, 2, 3 }, new byte[] { 4, 5 });
        Assert.Equal(
            "01010a390a20202122232425262728292a2b2c2d2e2f303132333435363738393a3b3c3d3e3f120877733a2f2f623a31200328093203010203"
            + "3a020405" + "120101",
            Convert.ToHexStringLower(FrameCodec.Encode(new HelloFrame(signed)).Head.Span));
    }

    [Fact]
    public void A_signed_contact_should_come_over_the_wire_as_it_was()
    {
        var signed = Contact.Sign(_keys, Contact.NoAddress, ContactMode.Leaf, sequence: ulong.MaxValue);
        Assert.Equal(
            FrameError.None,
            FrameCodec.TryDecode(FrameCodec.Encode(new HelloFrame(signed)), FrameCodec.DefaultMaxFrameBytes, out var frame));
        var read = Assert.IsType<HelloFrame>(frame).Contact;
        Assert.True(read.Verify());
        Assert.True(read.IsSameAs(signed));
        Assert.Equal(Contact.NoAddress, read.Address);
    }
}
