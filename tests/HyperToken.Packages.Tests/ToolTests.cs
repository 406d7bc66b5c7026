namespace HyperToken.Packages.Tests;

[Collection(nameof(PackedFolder))]
[Trait("Category", "Slow")]
public sealed class ToolTests(PackedFolder folder)
{
    [Fact]
    public async Task The_command_should_install_as_a_tool_and_run()
    {
        var installed = await folder.RunAsync(
            "tool", "dotnet", ["tool", "install", "HyperToken", "--version", folder.Version, "--tool-path", "."]);
        installed.ShouldSucceed();

        // The file needs the library for this machine, which is in the package with those for others.
        var up = await folder.RunAsync(
            "tool", folder.PathOf("tool/hypertoken"), ["up", "--peers", "10", "--claims", "claims.db", "--json"], "hello\n");
        up.ShouldSucceed();
        Assert.Contains("""
            "delivered":9,"expected":9
            """, up.Output);
    }
}
