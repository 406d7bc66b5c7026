using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Tests.Broadcast;

public sealed class NeighbourScoresTests
{
    private static readonly PeerId Neighbour = PeerId.Derive(1, 1);
    private readonly NeighbourScores _scores = new();

    [Fact]
    public void A_neighbour_without_faults_should_have_the_full_score_and_take_no_memory()
    {
        _scores.RecordSuccess(Neighbour, Instant.Zero);

        Assert.Equal(1, _scores.Of(Neighbour, Instant.Zero));
        Assert.Equal(0, _scores.Count);
    }

    [Theory]
    [InlineData(1, 0, false)]
    [InlineData(2, 0, false)]
    [InlineData(3, 0, true)]
    [InlineData(0, 1, false)]
    [InlineData(0, 2, true)]
    public void Only_repeated_faults_should_distrust_a_neighbour(int broken, int forged, bool isDistrusted)
    {
        for (var i = 0; i < broken; i++)
            _scores.RecordFault(Neighbour, Instant.Zero);
        for (var i = 0; i < forged; i++)
            _scores.RecordForgery(Neighbour, Instant.Zero);

        Assert.Equal(isDistrusted, _scores.IsDistrusted(Neighbour, Instant.Zero));
    }

    [Fact]
    public void A_neighbour_that_falls_should_be_named_once()
    {
        for (var i = 0; i < 5; i++)
            _scores.RecordFault(Neighbour, Instant.Zero);

        Assert.True(_scores.TryTakeDistrusted(out var fallen));
        Assert.Equal(Neighbour, fallen);
        Assert.False(_scores.TryTakeDistrusted(out _));
    }

    [Fact]
    public void Kept_promises_should_make_up_for_faults()
    {
        for (var i = 0; i < 3; i++)
            _scores.RecordFault(Neighbour, Instant.Zero);
        for (var i = 0; i < 3; i++)
            _scores.RecordSuccess(Neighbour, Instant.Zero);

        Assert.False(_scores.IsDistrusted(Neighbour, Instant.Zero));
    }

    [Fact]
    public void Kept_promises_should_not_be_saved_up_for_an_attack()
    {
        _scores.RecordFault(Neighbour, Instant.Zero);
        for (var i = 0; i < 1000; i++)
            _scores.RecordSuccess(Neighbour, Instant.Zero);
        for (var i = 0; i < 12; i++)
            _scores.RecordFault(Neighbour, Instant.Zero);

        Assert.True(_scores.IsDistrusted(Neighbour, Instant.Zero));
    }

    [Fact]
    public void Faults_should_be_forgotten()
    {
        for (var i = 0; i < 10; i++)
            _scores.RecordFault(Neighbour, Instant.Zero);

        Assert.True(_scores.IsDistrusted(Neighbour, Instant.Zero + TimeSpan.FromMinutes(10)));
        Assert.False(_scores.IsDistrusted(Neighbour, Instant.Zero + TimeSpan.FromMinutes(15)));
    }

    [Fact]
    public void Many_neighbours_with_one_fault_should_not_displace_one_with_many()
    {
        for (var i = 0; i < 10; i++)
            _scores.RecordFault(Neighbour, Instant.Zero);
        for (var other = 2UL; other < 3000; other++)
            _scores.RecordFault(PeerId.Derive(1, other), Instant.Zero);

        Assert.True(_scores.IsDistrusted(Neighbour, Instant.Zero));
        Assert.Equal(1024, _scores.Count);
    }
}
