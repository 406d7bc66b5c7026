using HyperToken.Node.CommandLine;

namespace HyperToken.Node.Tests;

public sealed class NewSecretTests
{
    [Fact]
    public async Task A_new_secret_is_private_and_never_replaces_a_file()
    {
        using var file = new TemporaryFile("old");
        Assert.Contains("exists already", await Verb.RefusalOfAsync("new-secret", file.Path));
        Assert.Contains("cannot be written", await Verb.RefusalOfAsync("new-secret", Path.Combine(file.Path, "below")));
        File.Delete(file.Path);

        Assert.Equal((ExitCode.Success, "", ""), await Verb.RunAsync("new-secret", file.Path));

        Assert.Matches("^[0-9a-f]{64}$", Assert.Single(SecretFile.Read("--secret-file", file.Path, maxCount: 1)));
        Assert.True(OperatingSystem.IsWindows() || File.GetUnixFileMode(file.Path) == (UnixFileMode.UserRead | UnixFileMode.UserWrite));
    }
}
