using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Wire;

public sealed class RegionWireTests
{
    private static readonly HopHeader Header = new(default, BroadcastPlan.Tree, TimeToLive: 63, Hops: 1, Height: 256);

    [Fact]
    public void A_name_should_have_the_same_hash_in_every_version_and_spelling()
    {
        // The SHA-256 of "abc" begins like this (FIPS 180-2).
        Assert.Equal(0xba7816bf, RegionId.Of(" ABC ").Hash);
        Assert.False(RegionId.Of(" ").IsSet);
    }

    [Fact]
    public void A_contact_should_keep_its_region_in_another_role_and_stay_valid_without_it()
    {
        using var keys = KeyPair.Generate();
        var record = ContactCodec.ToRecord(Contact.Sign(keys, "ws://a/overlay").With(RegionId.Of("eu")).With(ContactMode.Leaf));

        Assert.True(ContactCodec.TryRead(record, out var read));
        Assert.Equal((RegionId.Of("eu"), true), (read.Region, read.Verify()));
        Assert.True(read.With(default(RegionId)).Verify());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(RegionScope.MaxExcluded)]
    public void A_scope_should_be_read_as_written_and_only_as_a_whole(int excluded)
    {
        var header = Header with { Scope = excluded == 0 ? RegionScope.Only(new RegionId(7)) : Excluding(excluded) };
        var bytes = HopHeaderCodec.Encode(header);

        Assert.Equal((FrameError.None, header), (HopHeaderCodec.Decode(bytes, out var read), read));
        for (var length = 0; length < bytes.Length; length++)
            Assert.Equal(FrameError.Truncated, HopHeaderCodec.Decode(bytes.AsSpan(0, length), out _));
    }

    [Fact]
    public void A_scope_with_too_many_regions_should_be_refused()
    {
        var bytes = HopHeaderCodec.Encode(Header with { Scope = Excluding(RegionScope.MaxExcluded + 1) });
        Assert.Equal(FrameError.Malformed, HopHeaderCodec.Decode(bytes, out _));
    }

    private static RegionScope Excluding(int count) => RegionScope.AllBut([.. Enumerable.Range(1, count).Select(n => RegionId.Of($"{n}"))]);
}
