namespace HyperToken.Node;

/// <summary>The exit codes of the process.</summary>
internal static class ExitCode
{
    /// <summary>The program did everything it was asked to do.</summary>
    public const int Success = 0;

    /// <summary>The program ran, but a message was not delivered or an error was reported.</summary>
    public const int Failure = 1;

    /// <summary>
    /// The command line, a setting, or a file or port that they name is unusable; one line on standard error says why and how to fix it.
    /// </summary>
    public const int Usage = 2;

    /// <summary><c>claim</c> or <c>find</c> found two contradicting claims for the requested key.</summary>
    public const int Contradiction = 3;

    /// <summary><c>find</c> or <c>get</c> knows that there is nothing, or <c>claim</c> or <c>put</c> has sent nothing.</summary>
    public const int NoClaim = 4;

    /// <summary>Too few keepers could tell <c>claim</c>, <c>find</c>, <c>put</c> or <c>get</c> what they store.</summary>
    public const int Undecided = 5;

    /// <summary>The handler that <c>ask</c> has reached has refused the request, or has failed.</summary>
    public const int Refused = 3;

    /// <summary>The request of <c>ask</c> has reached no handler.</summary>
    public const int NotHandled = 4;

    /// <summary>The request of <c>ask</c> has timed out.</summary>
    public const int TimedOut = 5;

    /// <summary>Ctrl-C or SIGTERM stopped the program early, after it had printed its results so far.</summary>
    public const int Interrupted = 130;
}
