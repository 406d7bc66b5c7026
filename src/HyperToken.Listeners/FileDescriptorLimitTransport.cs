using System.Net;
using Microsoft.AspNetCore.Connections;

namespace HyperToken.Listeners;

/// <summary>
/// Closes a connection beyond the <see cref="FileDescriptorLimit"/> before it accepts the next. Kestrel's own limits act later, on other
/// threads, so a rush of connections would take the last descriptors first.
/// </summary>
/// <param name="transport">Kestrel's transport.</param>
/// <param name="onRejected">Called for every connection that was closed.</param>
internal sealed class FileDescriptorLimitTransport(IConnectionListenerFactory transport, Action onRejected) : IConnectionListenerFactory
{
    public async ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default) =>
        new Listener(await transport.BindAsync(endpoint, cancellationToken).ConfigureAwait(false), onRejected);

    private sealed class Listener(IConnectionListener socket, Action onRejected) : IConnectionListener
    {
        public EndPoint EndPoint => socket.EndPoint;

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            while (await socket.AcceptAsync(cancellationToken).ConfigureAwait(false) is { } connection)
            {
                if (!FileDescriptorLimit.IsReached(connection.Features))
                    return connection;

                connection.Abort();
                await connection.DisposeAsync().ConfigureAwait(false);
                onRejected();
            }

            return null;
        }

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default) => socket.UnbindAsync(cancellationToken);

        public ValueTask DisposeAsync() => socket.DisposeAsync();
    }
}
