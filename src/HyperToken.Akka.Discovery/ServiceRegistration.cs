using Akka.Discovery;
using Akka.Event;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;

namespace HyperToken.Discovery;

/// <summary>
/// The registration of one instance of a service. A service has a fixed set of claim keys, called slots, which are grouped into pages. The
/// registration holds a short-lived claim on one slot, and keeps renewing it. Dispose the registration when the instance stops, so that
/// lookups stop returning the instance.
/// </summary>
public sealed class ServiceRegistration : IAsyncDisposable
{
    private const string NoAnswer = "no peer has answered";
    private const string Full = "all 128 places of the service are taken by instances that run, or ran in the last 90 s";
    private const string ClockIsBehind = "this machine's clock is a minute or more behind that of other peers";

    /// <summary>The number of slots queried concurrently in the search for a free slot.</summary>
    private const int SlotsAtOnce = 4;

    /// <summary>The lifetime of a claim, and so the longest time for which lookups return a crashed instance.</summary>
    internal static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(90);

    private static readonly TimeSpan RenewInterval = Lifetime / 3;

    /// <summary>
    /// The delay before the first renewal. It is short, because in a new network the claim's keepers may still be finding each other.
    /// </summary>
    private static readonly TimeSpan FirstRenewDelay = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromSeconds(8);

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan LeaveTimeout = TimeSpan.FromSeconds(3);

    /// <summary>The tolerated difference between the clocks of two peers.</summary>
    internal static readonly TimeSpan MaxClockSkew = TimeSpan.FromSeconds(10);

    private readonly ServiceDirectory _directory;
    private readonly Lookup _service;
    private readonly ServiceDiscovery.ResolvedTarget _instance;
    private readonly ILoggingAdapter _log;
    private readonly KeyPair _author = KeyPair.Generate();
    private readonly CancellationTokenSource _stop = new();
    private readonly CancellationTokenSource _stopped = new();
    private readonly TaskCompletionSource _registered = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Task _renewing;
    private readonly Lazy<Task> _leaving;
    private Slot? _slot;

    /// <summary>
    /// Whether this instance must move to a free slot at the next renewal, because other instances claimed its slot concurrently. With two
    /// claims, lookups find both, but peers keep broadcasting the conflict, so the author with the higher id moves. With three,
    /// lookups may miss this instance, because each peer keeps only two claims.
    /// </summary>
    private bool _mustMove;

    private bool _hasClaimed;

    /// <summary>The problem logged last; null for success. It starts empty, so that the first success is logged too.</summary>
    private string? _lastProblem = "";

    internal ServiceRegistration(ServiceDirectory directory, Lookup service, ServiceDiscovery.ResolvedTarget instance, ILoggingAdapter log)
    {
        _directory = directory;
        _service = service;
        _instance = instance;
        _log = log;
        _leaving = new Lazy<Task>(LeaveAsync);
        _renewing = Task.Run(RenewLoopAsync);
    }

    /// <summary>Completes when lookups can first find the instance. Cancelled if the registration is disposed before that.</summary>
    public Task Registered => _registered.Task;

    /// <summary>Cancelled when the registration has ended.</summary>
    internal CancellationToken Stopped => _stopped.Token;

    /// <summary>
    /// Unregisters the instance. If the peer cannot notify other peers within 3 seconds, lookups return the instance for up to 90 seconds
    /// more.
    /// </summary>
    public async ValueTask DisposeAsync() => await _leaving.Value.ConfigureAwait(false);

    private async Task RenewLoopAsync()
    {
        var delay = FirstRenewDelay;
        while (!_stop.IsCancellationRequested)
        {
            var problem = await RenewAsync().ConfigureAwait(false);
            if (_stop.IsCancellationRequested)
                return;

            Report(problem);
            if (problem is null)
                _registered.TrySetResult();

            await Task.Delay(delay, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

            // Retry sooner after a failure, unless the service is full: slots free up slowly, and each attempt queries all of them.
            delay = TimeSpan.FromTicks(Math.Min(2 * delay.Ticks, (problem is null or Full ? RenewInterval : MaxRetryDelay).Ticks));
        }
    }

    /// <summary>Renews the claim on the slot, or claims another slot. Returns the reason if that fails.</summary>
    private async Task<string?> RenewAsync()
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
        deadline.CancelAfter(RequestTimeout);
        try
        {
            while (true)
            {
                // An instance moves to an earlier page when it can, because lookups then need fewer requests.
                var pagesToSearch = _slot is null || _mustMove ? ServiceKeys.Pages : _slot.Page;
                _slot = await FindFreeSlotAsync(pagesToSearch, deadline.Token).ConfigureAwait(false) ?? _slot;
                if (_slot is null)
                    return Full;

                _hasClaimed = true;
                var result = await ClaimAsync(_slot.Key, _slot.Value, Lifetime, deadline.Token).ConfigureAwait(false);
                _mustMove = result.Refusal == ClaimOutcome.Conflict
                    || result.Claims.Any(other => other.Author.CompareTo(_author.Id) < 0 && _directory.Keys.Open(other) is not null);
                if (result is not { Keepers: 0, Refusal: ClaimOutcome.Conflict })
                    return ProblemOf(result) ?? await MarkPageInUseAsync(_slot.Page, deadline.Token).ConfigureAwait(false);

                // Two other instances claimed the slot first.
                _slot = null;
            }
        }
        catch (OperationCanceledException)
        {
            return $"no peer has answered within {RequestTimeout.TotalSeconds} s";
        }
        catch (Exception failure)
        {
            // For example, the peer has stopped or could not start. The next attempt may find another peer.
            return failure.Message;
        }
    }

    /// <summary>Returns the reason if other peers cannot find a claim, and warns if only some of them can.</summary>
    private string? ProblemOf(ClaimResult result)
    {
        // The local peer shares this clock, so it keeps a claim that all other peers consider expired.
        if (result is { Refusal: ClaimOutcome.Ended, Keepers: <= 1 })
            return $"{ClockIsBehind}. Synchronise the clocks.";
        if (result.Refusal == ClaimOutcome.Ended)
            _directory.WarnOfClockSkew(ClockIsBehind);

        return result.Keepers > 0 ? null : result.Answers == 0 ? NoAnswer : $"no peer keeps the claim ({result.Refusal})";
    }

    /// <summary>Marks a page as in use, so that lookups read it. Returns the reason if that fails.</summary>
    private async Task<string?> MarkPageInUseAsync(int page, CancellationToken stop)
    {
        if (page == 0)
            return null;

        var markKey = _directory.Keys.PageMarkKeyOf(_service, page);
        using var signer = _directory.Keys.CreateMarkSigner(markKey);
        return ProblemOf(await _directory.ClaimAsync(markKey, [], Lifetime, signer, stop).ConfigureAwait(false));
    }

    /// <summary>
    /// Searches the first pages for a free slot. The order within a page is random, so that instances that start together rarely collide.
    /// </summary>
    private async Task<Slot?> FindFreeSlotAsync(int pages, CancellationToken stop)
    {
        for (var page = 0; page < pages; page++)
        {
            foreach (var keys in ServiceKeys.SlotsIn(page)
                .Shuffle()
                .Select(slot => _directory.Keys.SlotKeyOf(_service, slot))
                .Chunk(SlotsAtOnce))
            {
                var results = await Task.WhenAll(keys.Select(key => _directory.FindAsync(key, stop))).ConfigureAwait(false);
                if (results.Any(result => result.Answers == 0))
                    throw new TimeoutException(NoAnswer);
                if (Array.FindIndex(results, result => result.Claims.Count == 0) is var free and >= 0)
                    return new Slot(page, keys[free], _directory.Keys.Seal(keys[free], _author.Id, _instance));
            }
        }

        return null;
    }

    private async Task LeaveAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _renewing.ConfigureAwait(false);
        _registered.TrySetCanceled();
        if (_hasClaimed)
        {
            using var deadline = new CancellationTokenSource(LeaveTimeout);
            try
            {
                // A claim cannot be withdrawn, so add a second one as a tombstone. It must outlive the claim on the slot.
                if (await ClaimAsync(_directory.Keys.TombstoneKeyOf(_author.Id), [], Lifetime + MaxClockSkew, deadline.Token)
                    .ConfigureAwait(false) is { Keepers: 0 })
                    throw new TimeoutException(NoAnswer);
            }
            catch (Exception failure)
            {
                _log.Info(
                    "{Instance} has stopped, and others may find it as {Service} for up to {Lifetime} s more: {Cause}",
                    _instance.Host,
                    _service.ServiceName,
                    Lifetime.TotalSeconds,
                    failure.Message);
            }
        }

        await _stopped.CancelAsync().ConfigureAwait(false);
    }

    private Task<ClaimResult> ClaimAsync(byte[] key, byte[] value, TimeSpan lifetime, CancellationToken stop) =>
        _directory.ClaimAsync(key, value, lifetime, _author, stop);

    /// <summary>Logs only changes in the registration's state, not every attempt.</summary>
    private void Report(string? problem)
    {
        if (problem == _lastProblem)
            return;

        if (problem is null)
            _log.Info("{Instance}:{Port} is registered as {Service}", _instance.Host, _instance.Port, _service.ServiceName);
        else
            _log.Warning(
                "{Instance}:{Port} cannot be registered as {Service}, and tries again: {Cause}",
                _instance.Host,
                _instance.Port,
                _service.ServiceName,
                problem);

        _lastProblem = problem;
    }

    /// <param name="Page">The page that has the slot.</param>
    /// <param name="Key">The key of the slot.</param>
    /// <param name="Value">The encrypted instance. It stays the same, because another value would conflict with this one.</param>
    private sealed record Slot(int Page, byte[] Key, byte[] Value);
}
