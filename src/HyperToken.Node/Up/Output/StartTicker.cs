namespace HyperToken.Node.Up.Output;

/// <summary>Writes the number of joined peers to standard error every two seconds.</summary>
internal sealed class StartTicker(StartProgress progress, TextWriter error) : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);
    private readonly Timer _timer = new(_ => error.WriteLine(progress), null, Interval, Interval);

    public void Dispose() => _timer.Dispose();
}
