namespace HyperToken.Node.Tests;

/// <summary>A text file that is deleted when the test ends.</summary>
internal sealed class TemporaryFile : IDisposable
{
    public TemporaryFile(string content)
    {
        Path = System.IO.Path.GetTempFileName();
        File.WriteAllText(Path, content);
    }

    public string Path { get; }

    /// <summary>Waits until another process has written a text into it.</summary>
    public async Task HoldsAsync(string text)
    {
        var deadline = DateTime.UtcNow + TimeSpan.FromMinutes(1);
        while (!File.ReadAllText(Path).Contains(text, StringComparison.Ordinal))
        {
            Assert.True(DateTime.UtcNow < deadline, $"{Path} does not hold '{text}'.");
            await Task.Delay(50);
        }
    }

    public void Dispose() => File.Delete(Path);
}
