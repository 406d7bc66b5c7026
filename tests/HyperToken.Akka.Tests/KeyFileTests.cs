using System.Runtime.Versioning;
using HyperToken.Storage;
using HyperToken.Tests.Shared;

namespace HyperToken.Tests;

public sealed class KeyFileTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("hypertoken-keys").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private string KeyPath => Path.Combine(_folder, "peer.key");

    [Fact]
    public void The_key_should_be_the_same_at_the_next_start_and_nobody_elses_to_read()
    {
        using var first = KeyFile.LoadOrCreate(KeyPath);
        using var second = KeyFile.LoadOrCreate(KeyPath);
        Assert.Equal(first.Id, second.Id);
        Assert.Single(Directory.GetFiles(_folder));
        if (!OperatingSystem.IsWindows())
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(KeyPath));
    }

    [UnixFact]
    [UnsupportedOSPlatform("windows")]
    public void A_key_that_others_may_read_should_be_refused()
    {
        KeyFile.LoadOrCreate(KeyPath).Dispose();
        File.SetUnixFileMode(KeyPath, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead);
        var refused = Assert.Throws<KeyFileException>(() => KeyFile.LoadOrCreate(KeyPath));
        Assert.Contains($"chmod 600 {KeyPath}", refused.Message);
        Assert.True(File.GetUnixFileMode(KeyPath).HasFlag(UnixFileMode.GroupRead));
    }

    /// <summary>WSL's drives and Azure Files show one mode for all files, whatever chmod is told.</summary>
    [UnixTheory]
    [InlineData("777")]
    [InlineData("755")]
    [InlineData("644")]
    [UnsupportedOSPlatform("windows")]
    public void A_key_on_a_mount_without_modes_should_be_read_with_a_warning(string shown)
    {
        KeyFile.LoadOrCreate(KeyPath).Dispose();
        var warnings = new List<string>();
        new KeyFileMode(_ => (UnixFileMode)Convert.ToInt32(shown, 8)).Check(KeyPath, warnings.Add);
        Assert.Contains("on a mount without file modes", Assert.Single(warnings));
    }

    [LinuxFact]
    [UnsupportedOSPlatform("windows")]
    public void A_mode_that_cannot_be_changed_should_not_excuse_a_key_that_others_may_write()
    {
        var modes = new KeyFileMode(_ => KeyFileMode.OwnerOnly | UnixFileMode.OtherWrite);
        Assert.Throws<KeyFileException>(() => modes.Check("/proc/self/status", warn: null));
    }

    [LinuxFact]
    public void A_file_that_others_may_read_and_this_user_cannot_protect_should_be_read_with_a_warning()
    {
        // Nobody can change the mode of this one, not even root. It stands for a secret that Kubernetes or Docker has mounted.
        const string mounted = "/proc/self/status";
        var warnings = new List<string>();
        Assert.Contains(
            "does not hold a peer's key", Assert.Throws<KeyFileException>(() => KeyFile.LoadOrCreate(mounted, warnings.Add)).Message);
        Assert.Contains($"other users of this machine can read the key file {mounted}", Assert.Single(warnings));
    }

    [Theory]
    [InlineData("")]
    [InlineData("not a key")]
    [InlineData("-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n")]
    [InlineData("-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n")]
    public void A_file_without_a_valid_key_should_be_rejected_and_left_unchanged(string content)
    {
        KeyFile.LoadOrCreate(KeyPath).Dispose();
        File.WriteAllText(KeyPath, content);
        Assert.Contains("does not hold a peer's key", Assert.Throws<KeyFileException>(() => KeyFile.LoadOrCreate(KeyPath)).Message);
        Assert.Equal(content, File.ReadAllText(KeyPath));
    }

    [Fact]
    public void A_missing_folder_should_be_reported() =>
        Assert.Contains(
            "cannot be used",
            Assert.Throws<KeyFileException>(() => KeyFile.LoadOrCreate(Path.Combine(_folder, "none", "peer.key"))).Message);
}
