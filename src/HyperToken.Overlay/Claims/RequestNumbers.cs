namespace HyperToken.Overlay.Claims;

/// <summary>The numbers by which keepers tell their own requests from the application's searches, which count up from 1.</summary>
internal static class RequestNumbers
{
    /// <summary>Asks a keeper for its state. The sender wants to pull its claims.</summary>
    public const ulong Greeting = ulong.MaxValue - 2;

    /// <summary>Invites a keeper to pull the sender's claims. It needs no response.</summary>
    public const ulong Offer = ulong.MaxValue - 3;

    /// <summary>Plus the number of a pull: fetches the claims of one key.</summary>
    public const ulong FirstFetch = 1UL << 61;

    /// <summary>Plus the number of a round: invites a keeper to pull the sender's claims, and asks whether it has them all.</summary>
    public const ulong FirstHandOver = 1UL << 62;

    private const ulong LastHandOver = ulong.MaxValue - 1;

    public static bool IsSearch(ulong request) => request <= uint.MaxValue;

    public static bool IsFetch(ulong request) => request is >= FirstFetch and < FirstHandOver;

    public static bool IsHandOver(ulong request) => request is (>= FirstHandOver and < 2 * FirstHandOver) or LastHandOver;
}
