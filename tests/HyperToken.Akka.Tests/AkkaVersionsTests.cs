using HyperToken.Configuration;

namespace HyperToken.Tests;

public sealed class AkkaVersionsTests
{
    [Theory]
    [InlineData("1.5.75", null)]
    [InlineData("1.5.76", "1.5.76 (Akka) and 1.5.75 (Akka.Remote, Akka.Streams)")]
    public void Only_parts_with_different_versions_should_be_named(string ofCore, string? expected) => Assert.Equal(
        expected,
        AkkaVersions.DescribeMixture(part => part switch
        {
            "Akka" => ofCore,
            "Akka.Remote" or "Akka.Streams" => "1.5.75",
            _ => null,
        }));
}
