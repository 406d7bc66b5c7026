using HyperToken.Node.Reporting;
using HyperToken.Overlay.Identity;

namespace HyperToken.Node.Peer;

/// <summary>
/// Prints messages on a terminal with the names of their publishers. A message carries no name, so its publisher is asked once. Its first
/// messages wait briefly for the response, and all messages keep their order. Only one thread at a time may call it.
/// </summary>
/// <param name="askName">Returns a peer's name, or null.</param>
/// <param name="output">Standard output.</param>
/// <param name="maxWait">How long after the request a message may still wait for its response.</param>
internal sealed class NamedLines(Func<PeerId, Task<string?>> askName, EventWriter output, TimeSpan maxWait)
{
    /// <summary>Further publishers are not asked, so that a crowd of them does not cause a crowd of requests.</summary>
    private const int MaxNames = 1024;

    private readonly Dictionary<PeerId, NameRequest> _requests = [];

    /// <summary>Completes when all messages so far are printed.</summary>
    public Task Printed { get; private set; } = Task.CompletedTask;

    /// <summary>Asks for a name ahead of any message, unless that has been done.</summary>
    public void Expect(PeerId origin)
    {
        if (_requests.ContainsKey(origin) || (_requests.Count == MaxNames && !ForgetOneNameless()))
            return;

        var name = askName(origin);
        _requests.Add(origin, new NameRequest(name, name.WaitAsync(maxWait)));
    }

    public void Add(PeerId origin, PeerMessageEvent message)
    {
        if (message.Client is null)
            Expect(origin);

        Printed = PrintAsync(Printed, _requests.GetValueOrDefault(origin), message);
    }

    /// <summary>Each run of <c>publish</c> has a new id and no name, so those ids must not fill the table for good.</summary>
    private bool ForgetOneNameless()
    {
        foreach (var (origin, request) in _requests)
        {
            if (request.Name is { IsFaulted: true } or { IsCompletedSuccessfully: true, Result: null })
                return _requests.Remove(origin);
        }

        return false;
    }

    private async Task PrintAsync(Task earlier, NameRequest? request, PeerMessageEvent message)
    {
        await earlier;
        if (request is not null)
            await request.Wait.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        output.Report(request is { Name.IsCompletedSuccessfully: true } ? message with { Name = await request.Name } : message);
    }

    private sealed record NameRequest(Task<string?> Name, Task Wait);
}
