using System.Diagnostics;
using System.Text.Json.Nodes;

namespace HyperToken.Benchmarks;

/// <summary>A process of the command that prints JSON.</summary>
internal sealed class PeerProcess : IDisposable
{
    private readonly Process _process;

    /// <summary>Starts <c>hypertoken peer</c> on loopback.</summary>
    public PeerProcess(string program, params string[] args)
        : this(new ProcessStartInfo(program, ["peer", "--listen", "127.0.0.1:0", "--json", .. args]))
    {
    }

    public PeerProcess(ProcessStartInfo start)
    {
        start.RedirectStandardInput = true;
        start.RedirectStandardOutput = true;
        _process = Process.Start(start)!;
    }

    public int Id => _process.Id;

    public StreamWriter Input => _process.StandardInput;

    public TimeSpan CpuTime => _process.TotalProcessorTime;

    public long PeakBytes
    {
        get
        {
            _process.Refresh();
            return _process.PeakWorkingSet64;
        }
    }

    /// <summary>Returns the command of this checkout, which the project builds along with itself.</summary>
    public static string OwnProgram() =>
        Comparison.Find(Comparison.OwnCheckout(), "HyperToken.Node", OperatingSystem.IsWindows() ? "hypertoken.exe" : "hypertoken")
        ?? throw new FileNotFoundException("Build the command first: dotnet build src/HyperToken.Node -c Release");

    /// <summary>Waits until the peer listens, and returns its address.</summary>
    public async Task<string> ReadAddressAsync() => (string)(await WaitForAsync("ready"))["address"]!;

    public async Task<JsonNode> WaitForAsync(string name)
    {
        while (await _process.StandardOutput.ReadLineAsync().WaitAsync(TimeSpan.FromMinutes(1)) is { } line)
        {
            if (JsonNode.Parse(line) is { } printed && (string?)printed["event"] == name)
                return printed;
        }

        throw new InvalidOperationException($"{_process.StartInfo.FileName} has ended before the event '{name}'.");
    }

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }
}
