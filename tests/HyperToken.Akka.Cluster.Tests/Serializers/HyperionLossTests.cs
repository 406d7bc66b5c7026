using System.Collections.Immutable;
using HyperToken.Clustering.Tests.Serializers.Corpus;

namespace HyperToken.Clustering.Tests.Serializers;

/// <summary>The publisher learns which member Hyperion does not carry as its author expects.</summary>
public sealed class HyperionLossTests : IDisposable
{
    private readonly TopicCodec _codec = new(TopicCodec.ConfigOf(Format.Hyperion));

    [Fact]
    public void A_member_with_JsonIgnore_should_be_sent_with_one_warning()
    {
        var login = new Login("secret", "1234");

        Assert.Equal(login with { Pin = null }, _codec.Copy(login));
        _codec.Write(new Positional<Login>(login));
        Assert.Matches(@"Login .*JsonIgnore.*: Password\. ", Assert.Single(_codec.Warnings));
    }

    [Fact]
    public void Half_of_a_surrogate_pair_should_be_named_once()
    {
        object[] messages =
        [
            new Optional(Note: "🍵\uFFFD🍵"), new Positional<string>("🍵🍵"[..3]), new Positional<string[]>(["🍵"[1..]]),
            new Positional<List<string>>(["🍵"[..1]]), new Positional<Dictionary<string, int>>(new() { ["🍵"[..1]] = 1 }),
        ];

        Array.ForEach([.. messages, .. messages], message => _codec.Write(message));

        Assert.Equal(4, _codec.Warnings.Count());
        Assert.All(_codec.Warnings, warning => Assert.Contains("half of a surrogate pair", warning, StringComparison.Ordinal));
        Assert.All(_codec.Warnings.Take(3), warning => Assert.Contains("'Value", warning, StringComparison.Ordinal));
    }

    [Fact]
    public void A_refusal_should_name_the_member() => Assert.Contains(
        "].List.", _codec.RefusalOf(new Items<object>([default(ImmutableArray<int>), Stream.Null], [])), StringComparison.Ordinal);

    public void Dispose() => _codec.Dispose();
}
