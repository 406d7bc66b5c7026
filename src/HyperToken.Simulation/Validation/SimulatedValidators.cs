using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Validation;
using HyperToken.Overlay.Identity;
using HyperToken.Simulation.Engine;
using HyperToken.Simulation.Options;
using HyperToken.Simulation.Runs;

namespace HyperToken.Simulation.Validation;

/// <summary>The validators and bans of the simulated applications. Every answer follows from the random seed alone.</summary>
/// <param name="options">How many peers have a validator, and how many of these are odd.</param>
/// <param name="contacts">The contact record of every peer.</param>
/// <param name="start">The time of the first broadcast.</param>
internal sealed class SimulatedValidators(SimulationOptions options, Contact[] contacts, Instant start)
{
    /// <summary>
    /// The share of the broadcasts that a validator rejects, ignores or drops if it is odd in that way, and of peers that a peer bans.
    /// </summary>
    private const double Disliked = 0.3;

    private const int InternalEvery = 4;

    /// <summary>The broadcasts between two internal ones have the same content, once in this many times.</summary>
    private const int RepeatedEvery = 3;

    private static readonly TimeSpan Outage = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan SlowAnswer = TimeSpan.FromMilliseconds(300);

    private static readonly ValidatorConduct[] Odd =
        [ValidatorConduct.Strict, ValidatorConduct.Doubtful, ValidatorConduct.Failing, ValidatorConduct.Hanging, ValidatorConduct.Slow];

    private readonly ulong _seed = options.Seed ^ StatelessRandom.Salt("validators");

    /// <summary>These distinguish the independent random draws.</summary>
    private enum Draw : ulong
    {
        HasValidator,
        IsOdd,
        Oddity,
        Bans,
        IsBanned,
        IsRejected,
        IsIgnored,
        IsPicky,
        IsDropped,
    }

    public ValidatorConduct ConductOf(int peer) =>
        !Chance(options.Validators, peer, Draw.HasValidator) ? ValidatorConduct.None
        : !Chance(options.OddValidators, peer, Draw.IsOdd) ? OrdinaryConductOf(peer)
        : Odd[StatelessRandom.Below(StatelessRandom.Bits(_seed, (ulong)peer, (ulong)Draw.Oddity), Odd.Length)];

    /// <summary>All peers that ban, ban the same ones. That cuts off more paths than independent bans would.</summary>
    public bool Bans(int peer, int origin) =>
        peer != origin && Chance(options.OddValidators / 2, peer, Draw.Bans) && Chance(Disliked, origin, Draw.IsBanned);

    public BanList BansOf(int peer) => options.OddValidators == 0
        ? BanList.Empty
        : Enumerable.Range(0, contacts.Length).Where(origin => Bans(peer, origin))
            .Aggregate(BanList.Empty, (bans, origin) => bans.With(contacts[origin].Id, Instant.Never, start)!);

    /// <summary>Whether the broadcast with this number is the overlay's own, such as an order, which nothing may hold up.</summary>
    public bool IsInternal(int number) => options.OddValidators > 0 && number % InternalEvery == 0;

    /// <summary>Returns the content that a broadcast shares with others, or null if validators give it no content id.</summary>
    public int? ContentOf(int number) =>
        options.OddValidators > 0 && !IsInternal(number) && number / InternalEvery % RepeatedEvery == 0 ? number / InternalEvery : null;

    /// <summary>Returns the content id under which a peer's validator accepts a broadcast, or null.</summary>
    public MessageId? ContentIdAt(int peer, int number) => ConductOf(peer) == ValidatorConduct.None
        ? null
        : VerdictOn(number, ConductOf(peer), Instant.Never)?.ContentIdFor(DeliveryLog.RepeatedType);

    /// <summary>Whether a peer's validator and bans let a broadcast pass, sooner or later.</summary>
    public bool Accepts(int peer, int number, int origin) =>
        IsInternal(number) || (!Bans(peer, origin) && VerdictOn(number, ConductOf(peer), Instant.Never)?.Kind == VerdictKind.Accept);

    /// <summary>Returns the answer of a peer's validator and how long it takes, or null if it never comes.</summary>
    public (Validated Answer, TimeSpan Delay)? Answer(int peer, ValidationWanted request, Instant now)
    {
        var conduct = ConductOf(peer);
        if (conduct == ValidatorConduct.Hanging)
            return null;

        var verdicts = Array.ConvertAll(request.Messages, message => message.Type switch
        {
            Junk.MessageType => Junk.Verdict,
            Probes.MessageType => MessageVerdict.Accept,
            _ => VerdictOn(DeliveryLog.NumberOf(message), conduct, now),
        });
        return (new Validated(request, verdicts), conduct == ValidatorConduct.Slow ? SlowAnswer : TimeSpan.Zero);
    }

    private ValidatorConduct OrdinaryConductOf(int peer) =>
        Chance(options.OddValidators / 2, peer, Draw.IsPicky) ? ValidatorConduct.Picky : ValidatorConduct.Honest;

    private MessageVerdict? VerdictOn(int number, ValidatorConduct conduct, Instant now) => conduct switch
    {
        ValidatorConduct.Strict when Chance(Disliked, number, Draw.IsRejected) => Junk.Verdict,
        ValidatorConduct.Doubtful when Chance(Disliked, number, Draw.IsIgnored) => MessageVerdict.Ignore,
        ValidatorConduct.Picky when Chance(Disliked, number, Draw.IsDropped) => MessageVerdict.Drop,
        ValidatorConduct.Failing when now < start + Outage => MessageVerdict.Failure,
        ValidatorConduct.Hanging => null,
        _ => ContentOf(number) is { } content ? MessageVerdict.AcceptOnce(BitConverter.GetBytes(content)) : MessageVerdict.Accept,
    };

    private bool Chance(double share, int subject, Draw draw) =>
        share >= 1 || StatelessRandom.Bits(_seed, (ulong)subject, (ulong)draw) < StatelessRandom.Threshold(share);
}

/// <summary>How a peer's validator treats the broadcasts that are no junk.</summary>
internal enum ValidatorConduct
{
    /// <summary>The peer has no validator.</summary>
    None,
    Honest,

    /// <summary>It rejects some.</summary>
    Strict,

    /// <summary>It drops some.</summary>
    Picky,

    /// <summary>It ignores some, however often it is asked.</summary>
    Doubtful,

    /// <summary>It throws during the first seconds.</summary>
    Failing,

    /// <summary>It never answers.</summary>
    Hanging,

    /// <summary>It accepts all, but takes longer than a sender waits for its acknowledgement.</summary>
    Slow,
}
