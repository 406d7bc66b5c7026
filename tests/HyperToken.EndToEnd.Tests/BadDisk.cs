namespace HyperToken.EndToEnd.Tests;

/// <summary>A preloaded library that makes the flushes of a process hang or fail, and lets days pass for its files.</summary>
internal sealed class BadDisk : IDisposable
{
    private const string Source = """
        #include <errno.h>
        #include <sys/stat.h>
        #include <sys/syscall.h>
        #include <time.h>
        #include <unistd.h>

        #define IS_SET(flag) (access(FOLDER "/" flag, F_OK) == 0)

        int fsync(int descriptor) {
            struct stat status;
            while (IS_SET("Hangs")) usleep(10000);
            if (IS_SET("Fails") || (IS_SET("FailsForFolders") && fstat(descriptor, &status) == 0 && S_ISDIR(status.st_mode))) {
                errno = EIO;
                return -1;
            }
            return syscall(SYS_fsync, descriptor);
        }

        int fdatasync(int descriptor) { return fsync(descriptor); }

        int clock_gettime(clockid_t id, struct timespec *time) {
            struct stat days;
            int result = syscall(SYS_clock_gettime, id, time);
            if (id == CLOCK_BOOTTIME && stat(FOLDER "/days", &days) == 0) time->tv_sec += days.st_size * 86400;
            return result;
        }
        """;

    private readonly string _folder = Directory.CreateTempSubdirectory("hypertoken-").FullName;

    public BadDisk()
    {
        File.WriteAllText($"{_folder}/disk.c", $"#define FOLDER \"{_folder}\"\n{Source}");
        Machines.Run("cc", $"-shared -fPIC -o {_folder}/disk.so {_folder}/disk.c");
    }

    /// <summary>The prefix of the process's command.</summary>
    public string[] CommandPrefix => ["env", $"LD_PRELOAD={_folder}/disk.so"];

    public void Begin(DiskFault fault) => File.WriteAllText($"{_folder}/{fault}", "");

    public void End(DiskFault fault) => File.Delete($"{_folder}/{fault}");

    /// <summary>Moves the peer's clock ahead, as after a suspension. Akka.NET reads another clock, so the cluster stays together.</summary>
    public void SkipDays(int days) => File.AppendAllBytes($"{_folder}/days", new byte[days]);

    public void Dispose() => Directory.Delete(_folder, recursive: true);
}

internal enum DiskFault
{
    Hangs,
    Fails,
    FailsForFolders,
}

/// <summary>A test with a <see cref="BadDisk"/>.</summary>
public sealed class BadDiskFactAttribute : FactAttribute
{
    public BadDiskFactAttribute() => Skip = OperatingSystem.IsLinux() && Laptop.HasCompiler ? null : "it needs Linux and a C compiler";
}
