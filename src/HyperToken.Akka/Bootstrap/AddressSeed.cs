using HyperToken.Seeds;

namespace HyperToken.Bootstrap;

/// <summary>Names bootstrap peers by their addresses.</summary>
internal sealed class AddressSeed(params string[] addresses) : ISeedSource
{
    private readonly Task<IReadOnlyList<string>> _addresses = Task.FromResult<IReadOnlyList<string>>(addresses);

    public Task<IReadOnlyList<string>> FindAsync(CancellationToken stop) => _addresses;
}
