using System.Net;
using System.Net.Sockets;
using System.Text;

namespace HyperToken.Listeners.Admin;

/// <summary>
/// Hands out the token of the admin endpoint at one address, to this process's account and to root. The token is in no file, so it needs
/// no folder that the process and a command share. The offer lasts only while the process has the port, so a command never gets a valid
/// token for a port that somebody else has taken over.
/// </summary>
internal sealed class TokenOffer : IDisposable
{
    /// <summary>The number of a token's hexadecimal digits.</summary>
    public const int TokenLength = 64;

    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(200);

    private readonly CancellationTokenSource _stop = new();
    private readonly ITokenListener _listener;

    /// <summary>Throws an exception for which <see cref="IsFailure"/> holds, if the system refuses the socket or the pipe.</summary>
    public TokenOffer(IPEndPoint endpoint, string token, Action<string> warn)
    {
        var name = NameOf(endpoint);
        _listener = OperatingSystem.IsWindows() ? new TokenPipe(name) : new TokenSocket(name);
        _ = AnswerAllAsync(Encoding.ASCII.GetBytes(PrefixOf(name) + token), warn, _stop.Token);
    }

    public static bool IsFailure(Exception exception) => exception is SocketException or IOException or UnauthorizedAccessException;

    /// <summary>Returns the token of the endpoint at an address, or null if no process offers one to this account.</summary>
    public static async Task<string?> FetchAsync(IPEndPoint endpoint, CancellationToken stop)
    {
        var name = NameOf(endpoint);
        var prefix = PrefixOf(name);
        var answer = new byte[prefix.Length + TokenLength];
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stop);
        limit.CancelAfter(AnswerTimeout);
        try
        {
            using var offer = await ConnectAsync(name, limit.Token).ConfigureAwait(false);
            await offer.ReadExactlyAsync(answer, limit.Token).ConfigureAwait(false);
        }
        catch (Exception none) when (IsFailure(none) || none is TimeoutException or OperationCanceledException)
        {
            stop.ThrowIfCancellationRequested();
            return null;
        }

        var text = Encoding.ASCII.GetString(answer);
        var token = text[prefix.Length..];
        return text.StartsWith(prefix, StringComparison.Ordinal) && token.All(char.IsAsciiHexDigit) ? token : null;
    }

    public void Dispose()
    {
        _stop.Cancel();
        _listener.Dispose();
        _stop.Dispose();
    }

    private static string NameOf(IPEndPoint endpoint) => $"hypertoken-admin-{endpoint.Address}-{endpoint.Port}";

    /// <summary>An answer repeats its name. Otherwise a symbolic link could pass one endpoint's token off as that of another.</summary>
    private static string PrefixOf(string name) => $"{name} ";

    private static Task<Stream> ConnectAsync(string name, CancellationToken stop) =>
        OperatingSystem.IsWindows() ? TokenPipe.ConnectAsync(name, stop) : TokenSocket.ConnectAsync(name, stop);

    private async Task AnswerAllAsync(byte[] message, Action<string> warn, CancellationToken stop)
    {
        string? lastCause = null;
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await _listener.AnswerAsync(message, stop).ConfigureAwait(false);
            }
            catch (Exception failure) when (IsFailure(failure) || failure is OperationCanceledException or ObjectDisposedException)
            {
                if (!stop.IsCancellationRequested && failure.Message != lastCause)
                    warn($"A command could not be given the admin token: {failure.Message}");

                lastCause = failure.Message;
                await Task.Delay(RetryDelay, CancellationToken.None).ConfigureAwait(false);
            }
        }
    }
}
