namespace HyperToken.EndToEnd.Tests;

/// <summary>The clock of one process, which can be set while that runs. The machine's own clock stays as it is.</summary>
internal sealed class PresetClock : IDisposable
{
    /// <summary>Without this, the library makes the timed waits of .NET end at once.</summary>
    private const string NoSpinning = "FAKETIME_FORCE_MONOTONIC_FIX=0";

    private readonly string _file = Path.GetTempFileName();

    public PresetClock() => Advance(hours: 0);

    /// <summary>The path of libfaketime, or null if it is not installed.</summary>
    public static string? Library { get; } =
        Directory.GetDirectories("/usr/lib", "*-linux-gnu*")
            .Select(folder => $"{folder}/faketime/libfaketimeMT.so.1")
            .FirstOrDefault(File.Exists);

    /// <summary>The prefix of the process's command.</summary>
    public string[] CommandPrefix =>
        ["env", $"LD_PRELOAD={Library}", $"FAKETIME_TIMESTAMP_FILE={_file}", "FAKETIME_NO_CACHE=1", "FAKETIME_DONT_FAKE_MONOTONIC=1"];

    /// <summary>Returns the command prefix for a process whose clock has a fixed offset. It is empty without the library.</summary>
    public static string[] CommandPrefixFor(TimeSpan offset) => offset == TimeSpan.Zero || Library is null
        ? []
        : ["env", $"LD_PRELOAD={Library}", $"FAKETIME={offset.TotalSeconds:+0;-0}", "FAKETIME_DONT_FAKE_MONOTONIC=1", NoSpinning];

    /// <summary>Sets the offset from the machine's clock, in hours.</summary>
    public void Advance(int hours)
    {
        // The process reads the file all the time, and must never find it empty.
        File.WriteAllText($"{_file}.next", $"{hours:+0;-0}h\n");
        File.Move($"{_file}.next", _file, overwrite: true);
    }

    public void Dispose() => File.Delete(_file);
}
