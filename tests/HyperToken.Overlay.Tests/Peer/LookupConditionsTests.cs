using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Peer;

namespace HyperToken.Overlay.Tests.Peer;

public sealed class LookupConditionsTests
{
    [Theory]
    [InlineData(0, 0, 3)]
    [InlineData(8, 5, 4)]
    [InlineData(20, 20, 6)]
    [InlineData(40, 20, 6)]
    public void K_and_alpha_should_follow_the_failures_up_to_twice_their_value(int failures, int spares, int alpha)
    {
        var conditions = new LookupConditions(new KademliaSettings());
        Assert.Equal((spares, alpha), After(conditions, failures));
        Assert.Equal((0, 3), After(conditions, failures: 0));
    }

    [Fact]
    public void A_value_that_is_set_should_stay_even_if_it_is_the_usual_one()
    {
        Assert.Equal((0, 6), After(new(new KademliaSettings { K = 20 }), failures: 20));
        Assert.Equal((20, 3), After(new(new KademliaSettings() with { Alpha = 3 }), failures: 20));
        Assert.Equal((0, 3), After(new(new KademliaSettings(20, 3)), failures: 20));
        Assert.Equal((20, 6), After(new(new KademliaSettings() with { Paths = 1 }), failures: 20));
    }

    [Fact]
    public void A_late_answer_should_count_as_loss_for_a_while_and_failures_should_not()
    {
        var conditions = new LookupConditions(new KademliaSettings());
        conditions.OnLookupCompleted(Result(failures: 0) with { HasLateAnswers = true });
        After(conditions, failures: 0);
        Assert.True(conditions.IsLossy);

        After(conditions, failures: 20, lookups: 200);
        Assert.False(conditions.IsLossy);
    }

    private static LookupResult Result(int failures) => new(default, [], Queries: 40, Rounds: 1, failures, Exhausted: false);

    private static (int Spares, int Alpha) After(LookupConditions conditions, int failures, int lookups = 5)
    {
        for (var i = 0; i < lookups; i++)
            conditions.OnLookupCompleted(Result(failures));

        return (conditions.SparesFor(20), conditions.Alpha);
    }
}
