using System.Diagnostics;

namespace HyperToken.EndToEnd.Tests;

/// <summary>The sample in <c>src/samples/Nullifier</c>, which runs a fixed scenario and exits.</summary>
[Trait("Run", "Nightly")]
public sealed class NullifierTests
{
    [Fact]
    public async Task A_coin_spent_on_both_sides_of_a_partition_should_be_refused_and_reported_to_all_shops_afterwards()
    {
        // Libraries that belong to ASP.NET Core are not copied into this folder, because the other programs in it use ASP.NET Core.
        string[] command = ["exec", "--runtimeconfig", PathOf("Shop.runtimeconfig.json"), PathOf("Nullifier.dll")];
        using var sample = Process.Start(new ProcessStartInfo("dotnet", command) { RedirectStandardOutput = true })!;
        try
        {
            var told = await sample.StandardOutput.ReadToEndAsync().WaitAsync(Poll.Timeout);
            await sample.WaitForExitAsync().WaitAsync(Poll.Timeout);
            Assert.True(sample.ExitCode == 0, told);

            var chapters = told.Split("The cable ");
            Assert.Contains("north 2 refuses the coin: The validator has rejected the claim", chapters[0]);
            Assert.Contains("north 1 takes the coin: Claimed", chapters[0]);
            Assert.Contains("south 1 refuses the coin: Contradicted", chapters[0]);
            Assert.Contains("north 1 refuses the coin: Undecided", chapters[1]);
            Assert.Contains("south 1 refuses the coin: Undecided", chapters[1]);
            Assert.All(["north 1", "north 2", "south 1", "south 2"], shop => Assert.Contains($"{shop} is told: ", chapters[2]));
        }
        finally
        {
            sample.Kill();
        }
    }

    private static string PathOf(string file) => Path.Combine(AppContext.BaseDirectory, file);
}
