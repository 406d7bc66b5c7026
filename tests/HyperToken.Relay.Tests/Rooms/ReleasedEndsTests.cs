using System.Buffers.Binary;
using System.Security.Cryptography;
using HyperToken.Relay.Rooms;

namespace HyperToken.Relay.Tests.Rooms;

/// <summary>The list of ended rooms in a released folder is read whole. It keeps expired state from returning.</summary>
public sealed class ReleasedEndsTests
{
    [Theory]
    [MemberData(nameof(ReleasedFiles.Since), "6b3b4bc2", MemberType = typeof(ReleasedFiles))]
    public void The_list_should_name_the_room_that_has_expired(string commit)
    {
        using var files = new ReleasedFiles(commit);

        var ends = RoomFiles.ReadEnds(new RoomFiles(files.PathOf("rooms")).EndsPath);

        var expiry = Assert.Single(ends.Expiries);
        Assert.Equal(BinaryPrimitives.ReadUInt64BigEndian(SHA256.HashData("ENDED"u8)), expiry.Room);
        Assert.Equal(new DateTime(2027, 1, 8), DateTimeOffset.FromUnixTimeMilliseconds(expiry.At).Date);
        Assert.Empty(ends.Erasures);
    }
}
