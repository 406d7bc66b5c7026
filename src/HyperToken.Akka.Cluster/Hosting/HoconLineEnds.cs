using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace HyperToken.Clustering.Hosting;

/// <summary>
/// Akka.NET ends a comment only at a line feed, so in a file whose lines end in CR alone, the first comment hides all that follows.
/// <c>AddHoconFile</c> keeps neither the path nor the text, so this looks at the HOCON files in the host's content root.
/// </summary>
internal static class HoconLineEnds
{
    private const int MaxFiles = 100;
    private const int MaxBytes = 1 << 20;

    public static void WarnOfMisreadFiles(IServiceProvider services)
    {
        if (services.GetService<IHostEnvironment>()?.ContentRootPath is not { Length: > 0 } root
            || services.GetService<ILogger<ClusterPeer>>() is not { } log)
            return;

        try
        {
            // A pipe has no length, and reading it would block.
            var files = new DirectoryInfo(root).EnumerateFiles().Where(file => file.Extension is ".conf" or ".hocon").Take(MaxFiles)
                .Where(file => (file.ResolveLinkTarget(returnFinalTarget: true) ?? file) is FileInfo { Length: > 0 and < MaxBytes });
            foreach (var file in files.Where(file => File.ReadAllText(file.FullName).Split('\n').Any(line => line.Trim().Contains('\r'))))
            {
                log.LogWarning(
                    "Lines of {Path} end in CR alone, so AddHoconFile ignores all that follows a comment. Save it with LF or CRLF",
                    file.FullName);
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            log.LogDebug(failure, "The line ends of the HOCON files in the content root cannot be checked");
        }
    }
}
