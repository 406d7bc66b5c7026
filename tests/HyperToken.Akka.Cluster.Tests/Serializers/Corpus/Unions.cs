namespace HyperToken.Clustering.Tests.Serializers.Corpus;

// None of these is an ISample, so Hyperion has to find the cases through the unions, and the unions through Checkout.
internal sealed record Voucher(string Code, bool IsUsed);

internal sealed record Coins(decimal Amount);

internal union Tender(Voucher, Coins);

/// <summary>JSON writes most of these cases as strings.</summary>
internal union Due(string, DateOnly, TimeOnly, DateTime, Version, Guid, int, bool);

internal union Remark(string);

internal sealed record Checkout(Tender Tender, Due Due, Remark Remark) : ISample;
