namespace HyperToken.EndToEnd.Tests;

/// <summary>A preloaded library that makes the flushes, locks and listings of a process fail, and lets days pass for its files.</summary>
internal sealed class BadDisk : IDisposable
{
    private const string Source = """
        #include <dirent.h>
        #include <errno.h>
        #include <fcntl.h>
        #include <string.h>
        #include <sys/file.h>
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

        int flock(int descriptor, int operation) {
            int unfit = operation & LOCK_EX ? O_RDONLY : operation & LOCK_SH ? O_WRONLY : -1;
            if (IS_SET("HasNoLocks") || (IS_SET("LocksAsNfs") && (fcntl(descriptor, F_GETFL) & O_ACCMODE) == unfit)) {
                errno = IS_SET("HasNoLocks") ? ENOLCK : EBADF;
                return -1;
            }
            return syscall(SYS_flock, descriptor, operation);
        }

        DIR *opendir(const char *path) {
            if (IS_SET("CannotList") && strstr(path, "/unlistable")) {
                errno = EIO;
                return NULL;
            }
            int descriptor = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
            return descriptor < 0 ? NULL : fdopendir(descriptor);
        }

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

    /// <summary>An exclusive lock needs a file that is open for writing, and a shared one a file that is open for reading.</summary>
    LocksAsNfs,
    HasNoLocks,

    /// <summary>Affects the folders that are called <c>unlistable</c>, and those in them.</summary>
    CannotList,
}

/// <summary>A test with a <see cref="BadDisk"/>.</summary>
public sealed class BadDiskFactAttribute : FactAttribute
{
    public BadDiskFactAttribute() => Skip = OperatingSystem.IsLinux() && Laptop.HasCompiler ? null : "it needs Linux and a C compiler";
}
