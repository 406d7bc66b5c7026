using System.Runtime.InteropServices;
using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Peer;

/// <summary>
/// Bounds the requests that a peer works on, from their arrival until their answers have left. One asker may use half of the limits.
/// </summary>
/// <param name="maxBytes">The limit for the payloads of the requests and their answers. The last one may exceed it.</param>
internal sealed class RequestShares(long maxBytes)
{
    public const int MaxRequests = 65_536;

    private readonly Dictionary<PeerId, (int Requests, long Bytes)> _byAsker = [];
    private int _requests;
    private long _bytes;

    public bool HasRoomFor(in PeerId asker)
    {
        var share = _byAsker.GetValueOrDefault(asker);
        return _requests < MaxRequests && _bytes < maxBytes && share.Requests < MaxRequests / 2 && share.Bytes < maxBytes / 2;
    }

    public void Add(in PeerId asker, int bytes) => Change(asker, requests: 1, bytes);

    public void Remove(in PeerId asker, int bytes) => Change(asker, requests: -1, -bytes);

    private void Change(in PeerId asker, int requests, int bytes)
    {
        _requests += requests;
        _bytes += bytes;

        ref var share = ref CollectionsMarshal.GetValueRefOrAddDefault(_byAsker, asker, out _);
        share.Requests += requests;
        share.Bytes += bytes;
        if (share.Requests == 0)
            _byAsker.Remove(asker);
    }
}
