namespace HyperToken.Listeners.Admin;

/// <summary>A channel within this machine, which tells a secret only to this process's account and to the administrator.</summary>
internal interface ITokenListener : IDisposable
{
    /// <summary>Waits for the next caller, and sends it the message if it may have it.</summary>
    Task AnswerAsync(ReadOnlyMemory<byte> message, CancellationToken stop);
}
