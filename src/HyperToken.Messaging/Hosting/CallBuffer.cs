namespace HyperToken.Messaging.Hosting;

/// <summary>Collects one thread's calls to another part, so that they wake that part only once.</summary>
/// <param name="mailbox">Returns null while the part has not started. Calls are dropped then: it learns the state when it starts.</param>
internal sealed class CallBuffer<TPart>(Func<IMailbox<TPart>?> mailbox)
{
    private List<Action<TPart>>? _calls;

    public void Add(Action<TPart> call)
    {
        if (mailbox() is not null)
            (_calls ??= []).Add(call);
    }

    public void Flush()
    {
        if (_calls is not null)
            mailbox()!.Post(_calls);

        _calls = null;
    }
}
