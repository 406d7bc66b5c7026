using HyperToken.Common;
using HyperToken.Rooms.Relaying;

namespace HyperToken.Relay.Rooms;

/// <summary>Calls the <see cref="RoomOptions.Answers"/> of a room, and turns each outcome into the response for the page.</summary>
internal sealed class PageAnswers(ServerRoom room, RoomOptions options, LimitLog limitLog)
{
    private const int MaxReasonLength = 1024;

    private readonly Dictionary<string, Func<PageRequest, Task<object?>>> _handlers = new(options.Answers);

    public async Task<ReadOnlyMemory<byte>> RespondToAsync(AskedByPage asked)
    {
        if (!_handlers.TryGetValue(asked.Type, out var handler))
            return asked.NoHandler();

        try
        {
            var answer = await handler(new PageRequest(room, asked.From, asked.User, asked.Payload)).ConfigureAwait(false);
            return asked.Answer(room.Serialize(AskedByPage.ResponseType, answer));
        }
        catch (RequestException refusal) when (refusal.IsForAsker)
        {
            return asked.Failure(Shorten(refusal.Message));
        }
        catch (Exception failure)
        {
            // Pages are strangers: they must not read the exception, nor fill the log with payloads that a handler cannot read.
            limitLog.WarnOf($"{nameof(PageAnswers)} {asked.Type}", failure, $"Server code has failed at a page's request '{asked.Type}'.");
            return asked.Failure("The server's handler has failed.");
        }
    }

    private static string Shorten(string reason) => reason.Length <= MaxReasonLength
        ? reason
        : reason[..(char.IsHighSurrogate(reason[MaxReasonLength - 1]) ? MaxReasonLength - 1 : MaxReasonLength)];
}
