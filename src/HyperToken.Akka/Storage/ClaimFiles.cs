using System.Collections.Concurrent;
using System.Reflection;
using Akka;
using Akka.Event;

namespace HyperToken.Storage;

/// <summary>Opens each claim file when the first peer that uses it starts. The peers of an actor system share the open files.</summary>
internal sealed class ClaimFiles(ILoggingAdapter log)
{
    /// <summary>
    /// The name of the database's type. It is in a separate package, so that applications without a claim file need not ship a database.
    /// </summary>
    private const string DatabaseTypeName = "HyperToken.Sqlite.SqliteClaims, HyperToken.Akka.Sqlite";

    private readonly ConcurrentDictionary<string, Lazy<Task<ClaimFile>>> _open = new();

    /// <summary>Returns a file, which is created if it does not exist.</summary>
    /// <exception cref="ClaimFileException">The file cannot be used.</exception>
    public async Task<ClaimFile> OpenAsync(string path)
    {
        path = Path.GetFullPath(path);
        var file = _open.GetOrAdd(path, fullPath => new(() => Task.Run(() => Open(fullPath))));
        try
        {
            return await file.Value.ConfigureAwait(false);
        }
        catch
        {
            // The next peer tries again.
            _open.TryRemove(new(path, file));
            throw;
        }
    }

    public async Task<Done> CloseAsync()
    {
        var files = _open.Values.Where(file => file is { IsValueCreated: true, Value.IsCompletedSuccessfully: true }).Select(file =>
            file.Value.Result);
        await Task.WhenAll(files.Select(file => file.CloseAsync())).ConfigureAwait(false);
        return Done.Instance;
    }

    private ClaimFile Open(string path)
    {
        var database = OpenDatabase(path);
        if (database.Warning is { } warning)
            log.Warning("{0}", warning);

        return new ClaimFile(database, path, log);
    }

    private static IClaimDatabase OpenDatabase(string path)
    {
        var type = Type.GetType(DatabaseTypeName)
            ?? throw new ClaimFileException(
                "The setting hypertoken.claims.file needs the package HyperToken.Akka.Sqlite. Add it to the application.");
        try
        {
            return (IClaimDatabase)Activator.CreateInstance(type, path)!;
        }
        catch (TargetInvocationException failure) when (failure.InnerException is ClaimFileException unusable)
        {
            throw new ClaimFileException(unusable.Message, unusable);
        }
    }
}
