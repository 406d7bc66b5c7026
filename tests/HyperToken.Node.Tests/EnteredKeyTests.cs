using System.Text;
using HyperToken.Node.Claims;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using static HyperToken.Overlay.Claims.ClaimVerdict;

namespace HyperToken.Node.Tests;

/// <summary>The verdict on a key that has two spellings.</summary>
public sealed class EnteredKeyTests
{
    [Theory]
    [InlineData(Unclaimed, "", Unclaimed, "", Unclaimed)]
    [InlineData(Unclaimed, "", Claimed, "Bob", Claimed)]
    [InlineData(Claimed, "Bob", Claimed, "Bob", Claimed)]
    [InlineData(Unclaimed, "", Undecided, "", Undecided)]
    [InlineData(Claimed, "Bob", Undecided, "", Undecided)]
    [InlineData(Claimed, "Bob", Undecided, "Bob", Undecided)]
    [InlineData(Claimed, "Bob", Claimed, "Eve", Contradicted)]
    [InlineData(Undecided, "Bob", Undecided, "Eve", Contradicted)]
    [InlineData(Contradicted, "Bob Eve", Undecided, "", Contradicted)]
    [InlineData(Contradicted, "Bob Eve", Unclaimed, "", Contradicted)]
    public async Task No_spelling_should_hide_what_the_other_has_or_may_have(
        ClaimVerdict one, string valuesOfOne, ClaimVerdict other, string valuesOfOther, ClaimVerdict expected)
    {
        using var author = KeyPair.Generate();
        var key = new EnteredKey("coin ", TextWriter.Null);

        foreach (var spellingOfOne in (string[])["coin", "coin "])
        {
            Assert.All([await key.FindAsync(AskAsync), await key.ClaimAsync(AskAsync)], result =>
                Assert.Equal((expected, expected == Undecided ? "Too few." : null), (result.Verdict, result.Reason)));

            Task<ClaimResult> AskAsync(string spelling) => Task.FromResult(
                spelling == spellingOfOne ? ResultOf(spelling, one, valuesOfOne) : ResultOf(spelling, other, valuesOfOther));
        }

        ClaimResult ResultOf(string spelling, ClaimVerdict verdict, string values)
        {
            Claim[] claims = [.. values.Split(' ', StringSplitOptions.RemoveEmptyEntries)
                .Select(value => Claim.Sign(author, Claim.KeyOf(spelling), Encoding.UTF8.GetBytes(value), DateTimeOffset.UnixEpoch))];
            return new ClaimResult(Claim.KeyOf(spelling), claims, Keepers: claims.Length, Answers: 3)
            {
                Verdict = verdict,
                Reason = verdict == Undecided ? "Too few." : null,
            };
        }
    }
}
