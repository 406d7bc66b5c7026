using System.Diagnostics;

namespace HyperToken.EndToEnd.Tests;

/// <summary>Suspends one process as a laptop does: it stops, and afterwards its monotonic clock lacks the time of the sleep.</summary>
internal sealed class Laptop : IDisposable
{
    /// <summary>The kernel's clock has not stood still, so the deadlines of timed waits get the sleep back.</summary>
    private const string Source = """
        #define _GNU_SOURCE
        #include <dlfcn.h>
        #include <fcntl.h>
        #include <pthread.h>
        #include <stdlib.h>
        #include <sys/mman.h>
        #include <sys/syscall.h>
        #include <time.h>
        #include <unistd.h>

        static volatile long *slept;
        static int (*timed_wait)(pthread_cond_t *, pthread_mutex_t *, const struct timespec *);

        __attribute__((constructor)) static void start(void) {
            slept = mmap(0, sizeof(long), PROT_READ, MAP_SHARED, open(getenv("SLEPT_SECONDS_FILE"), O_RDONLY), 0);
            timed_wait = dlvsym(RTLD_NEXT, "pthread_cond_timedwait", "GLIBC_2.3.2");
            if (!timed_wait) timed_wait = dlsym(RTLD_NEXT, "pthread_cond_timedwait");
        }

        int clock_gettime(clockid_t id, struct timespec *time) {
            long before;
            int result;
            do {
                before = slept ? *slept : 0;
                result = syscall(SYS_clock_gettime, id, time);
            } while (slept && before != *slept);
            if (id == CLOCK_MONOTONIC || id == CLOCK_MONOTONIC_COARSE) time->tv_sec -= before;
            return result;
        }

        int pthread_cond_timedwait(pthread_cond_t *condition, pthread_mutex_t *mutex, const struct timespec *until) {
            struct timespec later = *until;
            int is_date = later.tv_sec > 1000000000;
            if (!is_date) later.tv_sec += *slept;
            return timed_wait(condition, mutex, &later);
        }
        """;

    private readonly string _folder = Directory.CreateTempSubdirectory("hypertoken-").FullName;
    private long _sleptSeconds;

    public Laptop()
    {
        File.WriteAllText($"{_folder}/laptop.c", Source);
        Machines.Run("cc", $"-shared -fPIC -o {_folder}/laptop.so {_folder}/laptop.c -ldl");
        SaveSleep();
    }

    public static bool HasCompiler => File.Exists("/usr/bin/cc");

    /// <summary>The prefix of the process's command.</summary>
    public string[] CommandPrefix => ["env", $"LD_PRELOAD={_folder}/laptop.so", $"SLEPT_SECONDS_FILE={_folder}/slept"];

    public async Task SleepAsync(NodeProcess process, Func<Task> meanwhile)
    {
        process.Signal("STOP");
        var asleep = Stopwatch.StartNew();
        await meanwhile();

        // Rounded down, or the clock would go backwards.
        _sleptSeconds += (long)asleep.Elapsed.TotalSeconds;
        SaveSleep();
        process.Signal("CONT");
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private void SaveSleep()
    {
        using var file = File.OpenWrite($"{_folder}/slept");
        file.Write(BitConverter.GetBytes(_sleptSeconds));
    }
}

/// <summary>A test with a <see cref="Laptop"/> on one of several <see cref="Machines"/>.</summary>
public sealed class LaptopFactAttribute : FactAttribute
{
    public LaptopFactAttribute() => Skip = new MachinesFactAttribute().Skip ?? (Laptop.HasCompiler ? null : "no C compiler is installed");
}
