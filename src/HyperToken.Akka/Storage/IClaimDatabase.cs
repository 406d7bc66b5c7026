using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;

namespace HyperToken.Storage;

/// <summary>A file with the claims that the peers of a process keep. Only one of its tables may be in a transaction at a time.</summary>
internal interface IClaimDatabase : IDisposable
{
    /// <summary>A problem of the file that does not keep it from being used, or null.</summary>
    string? Warning => null;

    IClaimTable TableOf(PeerId peer);
}
