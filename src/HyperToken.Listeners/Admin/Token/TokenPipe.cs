using System.IO.Pipes;
using System.Runtime.Versioning;
using System.Security.AccessControl;
using System.Security.Principal;

namespace HyperToken.Listeners.Admin;

/// <summary>A named pipe that only this process's account and elevated administrators may open.</summary>
[SupportedOSPlatform("windows")]
internal sealed class TokenPipe(string name) : ITokenListener
{
    private const int BufferBytes = 1024;

    /// <summary>The first instance fails if another process has the name, which could otherwise set the access rules.</summary>
    private NamedPipeServerStream _waiting = Create(name, PipeOptions.FirstPipeInstance);

    public static async Task<Stream> ConnectAsync(string name, CancellationToken stop)
    {
        // At this level, the pipe's owner cannot act as the caller.
        var pipe = new NamedPipeClientStream(".", name, PipeDirection.In, PipeOptions.Asynchronous, TokenImpersonationLevel.Identification);
        try
        {
            // A pipe's client would wait for a pipe that does not exist.
            await pipe.ConnectAsync(TimeSpan.FromMilliseconds(500), stop).ConfigureAwait(false);
            return pipe;
        }
        catch
        {
            await pipe.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    public async Task AnswerAsync(ReadOnlyMemory<byte> message, CancellationToken stop)
    {
        try
        {
            await _waiting.WaitForConnectionAsync(stop).ConfigureAwait(false);
            await _waiting.WriteAsync(message, stop).ConfigureAwait(false);
        }
        finally
        {
            // The next instance comes first, so that the name is never free.
            using var answered = _waiting;
            if (!stop.IsCancellationRequested)
                _waiting = Create(name, PipeOptions.None);
        }
    }

    public void Dispose() => _waiting.Dispose();

    private static NamedPipeServerStream Create(string name, PipeOptions options)
    {
        using var account = WindowsIdentity.GetCurrent();
        var administrators = new SecurityIdentifier(WellKnownSidType.BuiltinAdministratorsSid, domainSid: null);
        var access = new PipeSecurity();
        access.AddAccessRule(new PipeAccessRule(account.User!, PipeAccessRights.FullControl, AccessControlType.Allow));
        access.AddAccessRule(new PipeAccessRule(administrators, PipeAccessRights.FullControl, AccessControlType.Allow));
        return NamedPipeServerStreamAcl.Create(
            name,
            PipeDirection.Out,
            NamedPipeServerStream.MaxAllowedServerInstances,
            PipeTransmissionMode.Byte,
            options | PipeOptions.Asynchronous,
            inBufferSize: 0,
            BufferBytes,
            access);
    }
}
