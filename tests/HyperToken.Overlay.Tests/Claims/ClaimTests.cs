using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Tests.Support;

namespace HyperToken.Overlay.Tests.Claims;

public sealed class ClaimTests
{
    [Fact]
    public void A_key_should_be_the_hash_of_a_text_or_bytes()
    {
        Assert.Equal("ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad", Claim.KeyOf("abc").ToString());
        Assert.Equal(Claim.KeyOf("abc"), Claim.KeyOf("abc"u8));
    }

    [Fact]
    public void A_claim_should_hold_as_its_author_signed_it_and_in_no_other_way()
    {
        var claim = Make.Claim(Make.Alice, Ids.Of(1), 7, until: 100);
        Assert.True(claim.Verify());
        Assert.Equal((Make.Alice.Id, DateTimeOffset.FromUnixTimeSeconds(100)), (claim.Author, claim.Until));

        Assert.False(Claim.FromWire(Ids.Of(2), 100, claim.Value, claim.PublicKey, claim.Signature).Verify());
        Assert.False(Claim.FromWire(claim.Key, 101, claim.Value, claim.PublicKey, claim.Signature).Verify());
        Assert.False(Claim.FromWire(claim.Key, 100, new byte[] { 8 }, claim.PublicKey, claim.Signature).Verify());
        Assert.False(Claim.FromWire(claim.Key, 100, claim.Value, Make.Bob.PublicKey, claim.Signature).Verify());
    }

    [Fact]
    public void The_signature_should_cover_the_author()
    {
        // For any ECDSA signature a second public key can be computed that fits it, too.
        var claim = Make.Claim(Make.Alice, Ids.Of(1), 7, until: 0x0102);
        byte[] signed =
            [.. "hypertoken claim v1\0"u8, .. Ids.Of(1).ToByteArray(), .. Make.Alice.Id.ToByteArray(), 0, 0, 0, 0, 0, 0, 1, 2, 7];
        Assert.True(KeyPair.Verify(Make.Alice.PublicKey.Span, signed, claim.Signature.Span));
    }

    [Fact]
    public void Another_author_or_value_should_make_another_claim_and_another_end_should_not()
    {
        var claim = Make.Claim(Make.Alice, Ids.Of(1), 7, until: 100);
        Assert.True(claim.HasSameStatement(Make.Claim(Make.Alice, Ids.Of(1), 7, until: 200)));
        Assert.False(claim.HasSameStatement(Make.Claim(Make.Bob, Ids.Of(1), 7, until: 100)));
        Assert.False(claim.HasSameStatement(Make.Claim(Make.Alice, Ids.Of(1), 8, until: 100)));
        Assert.False(claim.HasSameStatement(Make.Claim(Make.Alice, Ids.Of(2), 7, until: 100)));
    }

    [Fact]
    public void A_claim_should_be_read_as_it_was_written_unless_it_is_forged_or_none()
    {
        var claim = Make.Claim(Make.Alice, Ids.Of(1), 7, until: 100);
        var read = Claim.TryRead(claim.ToByteArray())!;
        Assert.True(read.HasSameStatement(claim));
        Assert.Equal((claim.Until, claim.Tag), (read.Until, read.Tag));

        Assert.Null(Claim.TryRead(Make.Forged(claim).ToByteArray()));
        Assert.Null(Claim.TryRead(claim.ToByteArray().AsMemory(1)));
        Assert.Null(Claim.TryRead(default));
    }

    [Fact]
    public void A_value_should_have_at_most_four_kibibytes()
    {
        var until = DateTimeOffset.FromUnixTimeSeconds(100);
        Assert.True(Claim.Sign(Make.Alice, Ids.Of(1), new byte[4096], until).Verify());
        Assert.Throws<ArgumentException>(() => Claim.Sign(Make.Alice, Ids.Of(1), new byte[4097], until));
    }
}
