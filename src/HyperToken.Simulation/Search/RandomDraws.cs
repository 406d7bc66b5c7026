using HyperToken.Overlay;

namespace HyperToken.Simulation.Search;

/// <summary>The draws of which random scenarios are made. Ranges include both ends.</summary>
internal static class RandomDraws
{
    extension(RandomSource random)
    {
        public bool Chance(int percent) => random.Next(100) < percent;

        public int Between(int min, int max) => min + random.Next(max - min + 1);

        public TimeSpan Seconds(int min, int max) => TimeSpan.FromSeconds(random.Between(min, max));
    }
}
