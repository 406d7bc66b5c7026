using System.ComponentModel;
using System.Diagnostics;

namespace HyperToken.Tests.Shared;

/// <summary>A real file system of a few MiB, mounted on a new folder.</summary>
internal sealed class SmallDisk : IDisposable
{
    public const int Bytes = 4 << 20;

    private readonly string _folder;

    public SmallDisk(string folder)
    {
        _folder = Directory.CreateDirectory(folder).FullName;
        Assert.Null(Mount(_folder));
    }

    /// <summary>Why this machine cannot mount one, or null if it can.</summary>
    public static string? SkipReason { get; } = FindSkipReason();

    private string Filler => Path.Combine(_folder, "filler");

    /// <summary>Takes all free space, as another program might.</summary>
    public void Fill()
    {
        using var file = new FileStream(Filler, FileMode.Append, FileAccess.Write, FileShare.None, bufferSize: 0);
        Assert.Throws<IOException>(() => file.Write(new byte[Bytes + 1]));
    }

    public void Free() => File.Delete(Filler);

    /// <summary>Detaches it even if a failed test has left a file open.</summary>
    public void Dispose() => Assert.Null(Try("umount", "--lazy", _folder));

    private static string? FindSkipReason()
    {
        if (!OperatingSystem.IsLinux())
            return "It needs Linux.";

        var folder = Directory.CreateTempSubdirectory("hypertoken-");
        var obstacle = Mount(folder.FullName) ?? Try("umount", folder.FullName);
        folder.Delete();
        return obstacle is null ? null : $"It needs the right to mount: {obstacle}";
    }

    private static string? Mount(string folder) => Try("mount", "-t", "tmpfs", "-o", $"mode=700,size={Bytes}", "tmpfs", folder);

    /// <summary>Runs a program, and returns its error message if it fails.</summary>
    private static string? Try(string program, params string[] arguments)
    {
        try
        {
            using var process = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardError = true })!;
            var complaint = process.StandardError.ReadToEnd();
            process.WaitForExit();
            return process.ExitCode == 0 ? null : complaint;
        }
        catch (Win32Exception failure)
        {
            return failure.Message;
        }
    }
}

/// <summary>A test that is skipped unless it can mount a <see cref="SmallDisk"/>.</summary>
internal sealed class SmallDiskFactAttribute : FactAttribute
{
    public SmallDiskFactAttribute() => Skip = SmallDisk.SkipReason;
}

/// <inheritdoc cref="SmallDiskFactAttribute"/>
internal sealed class SmallDiskTheoryAttribute : TheoryAttribute
{
    public SmallDiskTheoryAttribute() => Skip = SmallDisk.SkipReason;
}
