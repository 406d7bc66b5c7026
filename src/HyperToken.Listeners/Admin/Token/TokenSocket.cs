using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace HyperToken.Listeners.Admin;

/// <summary>
/// A Unix domain socket, for which the kernel vouches for each caller's account. On Linux its name is abstract: like a port, it needs no
/// folder, belongs to the network namespace, and ends with the process. On macOS it is a file in /tmp.
/// </summary>
internal sealed class TokenSocket : ITokenListener
{
    private const uint Root = 0;

    /// <summary>The larger of Linux's <c>ucred</c> and macOS's <c>xucred</c>. Both have the user id at the same offset.</summary>
    private const int CredentialBytes = 76;
    private const int UserIdOffset = 4;

    /// <summary>SOL_SOCKET and SO_PEERCRED on Linux; SOL_LOCAL and LOCAL_PEERCRED on macOS.</summary>
    private static readonly (int Level, int Name) CredentialsOption = OperatingSystem.IsLinux() ? (1, 17) : (0, 1);

    private readonly Socket _listener = NewSocket();

    public TokenSocket(string name)
    {
        try
        {
            // This process has the port that the name stands for, so a file of that name is left from a crash.
            if (!OperatingSystem.IsLinux())
                File.Delete(PathOf(name));

            _listener.Bind(new UnixDomainSocketEndPoint(PathOf(name)));
            _listener.Listen();
        }
        catch
        {
            _listener.Dispose();
            throw;
        }
    }

    public static async Task<Stream> ConnectAsync(string name, CancellationToken stop)
    {
        var socket = NewSocket();
        try
        {
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(PathOf(name)), stop).ConfigureAwait(false);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    public async Task AnswerAsync(ReadOnlyMemory<byte> message, CancellationToken stop)
    {
        using var caller = await _listener.AcceptAsync(stop).ConfigureAwait(false);
        var user = UserOf(caller);
        if (user == Root || user == GetOwnUser())
            await caller.SendAsync(message, stop).ConfigureAwait(false);
    }

    public void Dispose() => _listener.Dispose();

    private static Socket NewSocket() => new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);

    private static string PathOf(string name) => OperatingSystem.IsLinux() ? $"\0{name}" : $"/tmp/{name}";

    private static uint? UserOf(Socket caller)
    {
        Span<byte> credentials = stackalloc byte[CredentialBytes];
        var length = caller.GetRawSocketOption(CredentialsOption.Level, CredentialsOption.Name, credentials);
        return length >= UserIdOffset + sizeof(uint) ? BitConverter.ToUInt32(credentials[UserIdOffset..]) : null;
    }

    [DllImport("libc", EntryPoint = "geteuid")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern uint GetOwnUser();
}
