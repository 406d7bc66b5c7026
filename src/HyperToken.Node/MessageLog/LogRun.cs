using HyperToken.Messaging.Payloads;
using HyperToken.Node.Reporting;
using HyperToken.Node.Streams;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Wire;
using HyperToken.Sqlite.Log;
using HyperToken.Storage;

namespace HyperToken.Node.MessageLog;

/// <summary>One run of <c>hypertoken log</c>: prints the messages in a peer's log file.</summary>
/// <param name="topic">The only topic to show, or null for all messages except the network's internal ones.</param>
/// <param name="output">Standard output.</param>
/// <param name="error">Standard error.</param>
internal sealed class LogRun(string? topic, EventWriter output, TextWriter error)
{
    private bool _hasShown;
    private bool _isDamaged;

    /// <returns>An <see cref="ExitCode"/>.</returns>
    /// <exception cref="UsageException">The file cannot be read.</exception>
    public async Task<int> RunAsync(string path, DateTimeOffset? since, bool follows, CancellationToken stop)
    {
        try
        {
            await new LogFileReader(path, since ?? DateTimeOffset.UnixEpoch, OnMessage, OnDamage).ReadAsync(follows, stop);
            if (!_hasShown)
                Warn(
                    $"{path} keeps no message{(topic is null ? "" : $" of the topic '{topic}'")}"
                    + (since is { } time && time > DateTimeOffset.UnixEpoch ? $" since {Timestamp.Of(time.UtcDateTime)}." : "."));
        }
        catch (LogFileException failure)
        {
            throw new UsageException(Printable.Of(failure.Message));
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // Stopping is the normal end of --follow, and of a pipe into a program such as head.
            if (!follows && !StandardStreams.OutputClosed.IsCancellationRequested)
                return ExitCode.Interrupted;
        }

        return _isDamaged ? ExitCode.Failure : ExitCode.Success;
    }

    private void OnMessage(EnvelopeBody message, DateTime at)
    {
        var published = TopicMessage.TryRead(message);

        // Topic messages travel under an internal type, but belong to the application.
        var isWanted = topic is null
            ? published is not null || InternalMessageTypes.IsForApplication(message.Type, message.ClientId)
            : published?.Topic == topic;
        if (isWanted)
            output.Report(StoredMessageEvent.Of(message, published, at));

        _hasShown |= isWanted;
    }

    private void OnDamage(string warning)
    {
        _isDamaged = true;
        Warn(warning);
    }

    private void Warn(string text) => error.WriteLine($"hypertoken: {text}");
}
