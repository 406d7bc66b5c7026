using HyperToken.Tests.Shared;

namespace HyperToken.Tests;

/// <summary>Guards the public API against accidental changes.</summary>
public sealed class PublicApiTests
{
    [Fact]
    public void The_public_surface_should_be_the_one_agreed_on() => ApprovedApi.Check(typeof(HyperTokenPeer).Assembly);
}
