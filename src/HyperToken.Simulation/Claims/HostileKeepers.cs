using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;
using HyperToken.Simulation.Options;

namespace HyperToken.Simulation.Claims;

/// <summary>
/// Hostile peers whose ids are closer to the key of a claim than those of all honest peers. They join normally. Afterwards they return only
/// each other in lookups, pretend to keep every claim, and return no claims.
/// </summary>
internal sealed class HostileKeepers
{
    private readonly int _first;
    private readonly Contact[][] _byKey;
    private readonly int _perKey;

    /// <summary>Gives the last peers in <paramref name="contacts"/> new ids, next to the keys of the claims.</summary>
    public HostileKeepers(SimulationOptions options, Contact[] contacts)
    {
        _perKey = options.HostileKeepers;
        _first = contacts.Length - (options.Claims * _perKey);
        _byKey = new Contact[options.Claims][];
        for (var claim = 0; claim < options.Claims; claim++)
        {
            var group = contacts.AsSpan(_first + (claim * _perKey), _perKey);
            for (var i = 0; i < _perKey; i++)
                group[i] = new Contact(NextTo(ClaimLog.KeyOf(options, claim), i + 1));

            _byKey[claim] = group.ToArray();
        }
    }

    /// <summary>Whether the peers have begun to lie. Set this while the workers are paused.</summary>
    public bool AreLying { get; set; }

    public bool Contains(int peer) => peer >= _first;

    /// <summary>Returns a hostile peer's forged response to a frame, or null if the peer follows the protocol.</summary>
    public Frame? ForgeResponse(int peer, Frame frame) => !AreLying || !Contains(peer) ? null : frame switch
    {
        FindNodeFrame find => new FindNodeReplyFrame(find.Request, [.. _byKey[(peer - _first) / _perKey].Take(find.Count)]),
        KeepClaimFrame keep => new KeptClaimsFrame(keep.Request, ClaimOutcome.Kept, []),
        FindClaimsFrame find => new KeptClaimsFrame(find.Request, ClaimOutcome.Kept, []),
        _ => null,
    };

    private static PeerId NextTo(in PeerId key, int number) => PeerId.FromPrefix(key.Prefix ^ ((ulong)number << 8));
}
