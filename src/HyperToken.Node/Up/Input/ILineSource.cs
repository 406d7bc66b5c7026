namespace HyperToken.Node.Up.Input;

/// <summary>The source of the lines to broadcast.</summary>
internal interface ILineSource
{
    /// <summary>Waits for the next line; null at the end of the input, or when <paramref name="stop"/> is cancelled.</summary>
    /// <exception cref="InputLineException">The next line cannot be used.</exception>
    ValueTask<string?> ReadAsync(CancellationToken stop);
}

/// <summary>Reads lines and skips invalid ones.</summary>
internal static class LineSourceExtensions
{
    /// <summary>Waits for the next valid line, and reports invalid lines on the way; null at the end of the input.</summary>
    public static async ValueTask<string?> ReadAsync(this ILineSource lines, Action<string> onInvalidLine, CancellationToken stop)
    {
        while (true)
        {
            try
            {
                return await lines.ReadAsync(stop);
            }
            catch (InputLineException wrong)
            {
                onInvalidLine(wrong.Message);
            }
        }
    }
}
