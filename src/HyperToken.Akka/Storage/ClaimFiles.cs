using System.Collections.Concurrent;
using System.Reflection;
using Akka;
using Akka.Actor;

namespace HyperToken.Storage;

/// <summary>Opens each claim file when the first peer that uses it starts. The peers of an actor system share the open files.</summary>
/// <param name="start">Starts an actor.</param>
internal sealed class ClaimFiles(Func<Props, Task<IActorRef>> start)
{
    /// <summary>
    /// The name of the database's type. It is in a separate package, so that applications without a claim file need not ship a database.
    /// </summary>
    private const string DatabaseTypeName = "HyperToken.Sqlite.SqliteClaims, HyperToken.Akka.Sqlite";

    private readonly ConcurrentDictionary<string, Lazy<Task<IActorRef>>> _open = new();
    private readonly ConcurrentDictionary<string, ClaimFileState> _states = new();

    public ClaimFileState StateOf(string path) => _states.GetOrAdd(Path.GetFullPath(path), static _ => new ClaimFileState());

    /// <summary>Returns the <see cref="ClaimFileActor"/> of a file, which is created if it does not exist.</summary>
    /// <exception cref="ClaimFileException">The file cannot be used.</exception>
    public async Task<IActorRef> OpenAsync(string path)
    {
        path = Path.GetFullPath(path);
        var file = _open.GetOrAdd(
            path, fullPath => new(() => Task.Run(() => start(ClaimFileActor.Props(Open(fullPath), fullPath, StateOf(fullPath))))));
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

    /// <summary>
    /// Closes the files after writing all pending claims. A terminating actor system would stop their actors with messages still in the
    /// mailbox.
    /// </summary>
    public async Task<Done> CloseAsync(TimeSpan timeout)
    {
        var files = _open.Values.Where(file => file is { IsValueCreated: true, Value.IsCompletedSuccessfully: true }).Select(file =>
            file.Value.Result);
        await Task.WhenAll(files.Select(file => file.GracefulStop(timeout))).ConfigureAwait(false);
        return Done.Instance;
    }

    private static IClaimDatabase Open(string path)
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
