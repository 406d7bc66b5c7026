namespace HyperToken.Caching.Tests;

public sealed class PublicApiTests
{
    [Fact]
    public void The_public_surface_should_be_the_one_agreed_on() => ApprovedApi.Check(typeof(HyperTokenCaching).Assembly);
}
