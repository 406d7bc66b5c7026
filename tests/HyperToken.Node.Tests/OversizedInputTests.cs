using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace HyperToken.Node.Tests;

/// <summary>Input that would not fit into a heap of 200 MiB gets one line and the exit code for wrong usage.</summary>
public sealed class OversizedInputTests
{
    private const string Relay = "relay --listen 127.0.0.1:0";
    private const string TooLarge = "it is larger than 1 MiB";
    private const int Depth = 20_000;
    private static readonly Dictionary<string, string> SmallHeap = new() { ["DOTNET_GCHeapHardLimit"] = "0xC800000" };

    [Theory]
    [InlineData($"{Relay} --config=", TooLarge)]
    [InlineData($"{Relay} --secret-file=", TooLarge)]
    [InlineData($"{Relay} --client-token-file=", TooLarge)]
    [InlineData($"{Relay} --admin 127.0.0.1:0 --admin-token-file=", TooLarge)]
    [InlineData($"{Relay} --jwt-key-file=", TooLarge)]
    [InlineData($"{Relay} --certificate=", TooLarge)]
    [InlineData($"{Relay} --key=", "does not hold a peer's key")]
    [InlineData("simulate --scenario=", TooLarge)]
    [InlineData("simulate --latency=file:", "has a line that is longer than 1 MiB")]
    [InlineData("simulate --churn-trace=", "has a line that is longer than 1 MiB")]
    public async Task A_wrong_file_of_150_MB_should_be_refused(string command, string said)
    {
        using var file = HugeFile();

        var refusal = await RefusalOfAsync(command, file.Path);

        Assert.Contains(file.Path, refusal);
        Assert.Contains(said, refusal);
    }

    [Fact]
    public async Task A_wrong_file_of_150_MB_should_be_refused_as_the_key_of_a_certificate()
    {
        using var pair = ECDsa.Create();
        using var signed = new CertificateRequest("CN=localhost", pair, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddDays(1));
        using var certificate = new TemporaryFile(signed.ExportCertificatePem());
        using var key = HugeFile();

        Assert.Contains(
            $"its key {key.Path} cannot be read: {TooLarge}",
            await RefusalOfAsync($"{Relay} --certificate-key=", key.Path, "--certificate", certificate.Path));
    }

    [LinuxFact]
    public async Task An_endless_device_should_be_refused() =>
        Assert.Contains(TooLarge, await RefusalOfAsync($"{Relay} --config=", "/dev/zero"));

    [Theory]
    [InlineData("", "a {\n", "b = 1", "\n}")]
    [InlineData("a = ", "[", "1", "]")]
    [InlineData("", "a.", "b = 1", "")]
    public async Task Settings_that_are_nested_too_deeply_should_be_refused(string start, string opening, string middle, string closing)
    {
        using var file = new TemporaryFile(start + Repeat(opening, Depth) + middle + Repeat(closing, Depth));

        Assert.Contains("is nested more than 64 levels deep", await RefusalOfAsync($"{Relay} --config=", file.Path));
    }

    [Fact]
    public async Task Sections_and_dotted_names_should_count_together()
    {
        using var file = new TemporaryFile(Repeat($"{Repeat("a.", 60)}a {{\n", 60) + "b = 1" + Repeat("\n}", 60));

        Assert.Contains("is nested more than 64 levels deep", await RefusalOfAsync($"{Relay} --config=", file.Path));
    }

    [Theory]
    [InlineData("40000")]
    [InlineData("1000000")]
    public async Task More_peers_than_fit_should_be_refused_before_the_run(string peers) =>
        Assert.Contains($"{peers} peers do not fit into the 200 MiB", await RefusalOfAsync("simulate --peers=", peers));

    [Fact]
    public async Task A_simulation_that_runs_out_of_memory_should_say_so()
    {
        using var error = new CapturedText();
        var failure = new InvalidOperationException("A simulated peer failed.", new InsufficientMemoryException());

        var exitCode = await HyperTokenCommandLine.RunAsync(["simulate"], TextWriter.Null, error, (_, _, _) => throw failure);

        Assert.Equal(ExitCode.Usage, exitCode);
        Assert.StartsWith("hypertoken: the simulation does not fit into the ", Assert.Single(error.ToString().Trim().Split('\n')));
    }

    private static TemporaryFile HugeFile()
    {
        var file = new TemporaryFile("");
        using var sparse = File.OpenWrite(file.Path);
        sparse.SetLength(150_000_000);
        return file;
    }

    private static string Repeat(string text, int count) => string.Concat(Enumerable.Repeat(text, count));

    /// <summary>Runs a command whose last word ends with <paramref name="value"/>, which may contain spaces.</summary>
    private static async Task<string> RefusalOfAsync(string command, string value, params string[] more)
    {
        var words = command.Split(' ');
        using var node = NodeProcess.StartWith(SmallHeap, [.. words[..^1], words[^1] + value, .. more]);

        Assert.True(await node.ExitAsync() == ExitCode.Usage, $"{node.ExitCode}: {node.Error}");
        return Assert.Single(node.ErrorLines);
    }
}
