using System.Net;
using Akka.Discovery;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;

namespace HyperToken.Discovery.Tests;

public sealed class ServiceKeysTests : IDisposable
{
    private static readonly DateTimeOffset Tomorrow = DateTimeOffset.UtcNow.AddDays(1);
    private readonly ServiceKeys _keys = new("the-secret-of-the-shop");
    private readonly KeyPair _author = KeyPair.Generate();
    private readonly KeyPair _stranger = KeyPair.Generate();

    public void Dispose()
    {
        _author.Dispose();
        _stranger.Dispose();
    }

    [Theory]
    [InlineData("10.0.0.5", 8080)]
    [InlineData("::1", 1)]
    [InlineData("shop.example", null)]
    public void An_instance_should_be_read_as_it_was_written(string host, int? port)
    {
        var read = _keys.Open(ClaimOf(new ServiceDiscovery.ResolvedTarget(host, port)));
        Assert.Equal(new ServiceDiscovery.ResolvedTarget(host, port, IPAddress.TryParse(host, out var address) ? address : null), read);
    }

    [Fact]
    public void Nobody_should_be_able_to_copy_an_instance_to_another_slot_or_author()
    {
        var claim = ClaimOf(new ServiceDiscovery.ResolvedTarget("10.0.0.5", 8080));
        Assert.NotNull(_keys.Open(claim));
        Assert.Null(_keys.Open(Claim.Sign(_stranger, claim.Key, claim.Value.Span, Tomorrow)));
        Assert.Null(_keys.Open(Claim.Sign(_author, Claim.KeyOf("another slot"), claim.Value.Span, Tomorrow)));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(32)]
    [InlineData(33)]
    [InlineData(Claim.MaxValueLength)]
    public void A_value_that_is_no_instance_should_be_ignored(int length) =>
        Assert.Null(_keys.Open(Claim.Sign(_author, Claim.KeyOf("slot"), new byte[length], Tomorrow)));

    [Fact]
    public void Names_that_concatenate_to_the_same_text_should_have_different_keys()
    {
        Lookup[] services = [new("ab"), new("a", "b"), new("a", null, "b"), new("a", "b", "c"), new("a", "bc")];
        var keys = services.SelectMany(service =>
            Enumerable.Range(0, ServiceKeys.SlotsPerPage).Select(slot => Convert.ToHexString(_keys.SlotKeyOf(service, slot))));
        Assert.Equal(services.Length * ServiceKeys.SlotsPerPage, keys.Distinct().Count());
    }

    private Claim ClaimOf(ServiceDiscovery.ResolvedTarget instance)
    {
        var key = _keys.SlotKeyOf(new Lookup("shop"), 0);
        return Claim.Sign(_author, Claim.KeyOf(key), _keys.Seal(key, _author.Id, instance), Tomorrow);
    }
}
