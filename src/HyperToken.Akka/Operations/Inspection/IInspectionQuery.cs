using System.ComponentModel;

namespace HyperToken.Inspection;

/// <summary>A named query about a running process. Admin endpoints and command lines offer the same queries.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IInspectionQuery
{
    /// <summary>The name of the query: one word of lower-case letters.</summary>
    string Name { get; }

    /// <summary>Describes the argument in upper case, in brackets if it is optional; null if there is none.</summary>
    string? Argument => null;

    /// <summary>The query's one-line description for help texts: what it shows or does.</summary>
    string Does { get; }

    /// <summary>Whether the query causes work on other peers. Such queries are rate-limited.</summary>
    bool AsksOthers => false;

    /// <summary>Runs the query.</summary>
    /// <param name="argument">The argument, trimmed; empty if there is none.</param>
    /// <param name="stop">Cancelled when nobody waits for the answer any more.</param>
    /// <returns>A record for System.Text.Json, which writes its names in camel case.</returns>
    /// <exception cref="InspectionException">The argument is invalid.</exception>
    Task<object> AnswerAsync(string argument, CancellationToken stop);
}
