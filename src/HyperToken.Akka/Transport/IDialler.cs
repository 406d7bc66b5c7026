using HyperToken.Overlay.Identity;
using HyperToken.Transport.ByteStreams;

namespace HyperToken.Transport;

/// <summary>Connects to peers at one kind of address. Both sides prove their ids.</summary>
internal interface IDialler
{
    /// <summary>Whether this dialler supports the address.</summary>
    bool CanDial(string address);

    /// <summary>Connects to a peer and checks its id.</summary>
    /// <param name="address">Where the peer listens.</param>
    /// <param name="expected">The id it must have; null if any peer will do.</param>
    /// <param name="stop">Cancels the attempt.</param>
    /// <exception cref="DialException">No peer responds in time, or the peer has an unexpected id. The message says why.</exception>
    Task<(IByteStream Stream, PeerId Remote)> DialAsync(string address, PeerId? expected, CancellationToken stop);
}
