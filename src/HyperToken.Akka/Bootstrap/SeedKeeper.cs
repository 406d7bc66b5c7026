using Akka.Actor;
using Akka.Event;
using HyperToken.Bootstrap;
using HyperToken.Common;
using HyperToken.Overlay;
using HyperToken.Overlay.Handshake;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Overlay.Peer;
using HyperToken.Peers;

namespace HyperToken.Seeds;

/// <summary>
/// Joins a peer to its network, and rejoins whenever the peer has lost all contacts. This keeper, which is unrelated to the keepers of
/// claims, gets the addresses of bootstrap peers from its sources, and retries unreachable ones with exponential back-off. It polls the
/// sources, so bootstrap peers may move.
/// </summary>
/// <remarks>
/// The keeper keeps running after the peer has joined. A bootstrap peer may restart with a new id and no contacts, and only the peers that
/// have its address can reconnect it. In the same way, two networks that share a bootstrap address merge.
/// </remarks>
public sealed class SeedKeeper : IAsyncDisposable
{
    /// <summary>Why a peer is not ready before its first attempt to join.</summary>
    internal const string NotTriedYet = "It has not joined its network yet.";

    /// <summary>How many bootstrap peers to join through. A DNS name may stand for a thousand.</summary>
    private const int MaxSeeds = 8;

    /// <summary>
    /// The maximum of concurrent dials while none has succeeded. A dial to a dead machine often runs until its time-out, and must not delay
    /// the others.
    /// </summary>
    private const int MaxDials = 32;

    private const int MaxAddresses = 4096;
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(2);

    /// <summary>How long to wait for the dials in flight before starting more, while none has succeeded.</summary>
    private static readonly TimeSpan DialMoreAfter = TimeSpan.FromMilliseconds(500);

    /// <summary>Ensures that a restarted bootstrap peer is found within half a minute.</summary>
    private static readonly TimeSpan MaxDialBackoff = TimeSpan.FromSeconds(16);

    /// <summary>Caps the back-off of <see cref="ForgetLostSeeds"/>, which has a bootstrap peer dialled again to check it.</summary>
    private static readonly TimeSpan MaxCheckBackoff = TimeSpan.FromMinutes(10);

    private readonly HyperTokenPeer _peer;
    private readonly ILoggingAdapter _log;
    private readonly SeedReporter _reporter;
    private readonly SeedAddresses _addresses;
    private readonly SavedContacts? _saved;
    private readonly PeerClock _clock = new();
    private readonly DialBackoff _checkBackoff = new(MaxAddresses, NewRandom()) { Limit = MaxCheckBackoff };
    private readonly Dictionary<string, Contact> _seeds = [];
    private readonly FailedMembers _failedMembers = new();
    private readonly HashSet<string> _ownAddresses = [];
    private readonly CancellationTokenSource _stop;
    private readonly CancellationToken _stopping;
    private readonly TaskCompletionSource<JoinCompleted> _tried = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Task _running;
    private DialBackoff _dialBackoff = NewDialBackoff();
    private volatile DialRequest _dialNow = new();
    private Task? _joiningAlone;
    private Instant _nextPollAt;
    private bool _hasJoined;
    private volatile bool _isDisposed;

    private SeedKeeper(HyperTokenPeer peer, SeedOptions options, SavedContacts? saved)
    {
        _peer = peer;
        _log = Logging.GetLogger(peer.Extension.System, typeof(SeedKeeper));
        _reporter = new SeedReporter(peer, options, saved, _log);
        _addresses = new SeedAddresses(options.Sources);
        _saved = saved;
        _ownAddresses.Add(peer.Contact.Address);
        var hasSeeds = options.Sources.Count > 0 || saved?.Addresses.Count > 0;
        peer.LifeCycle.SetCondition(ConditionSource.Bootstrap, hasSeeds ? NotTriedYet : null, blocksReadiness: true);
        if (hasSeeds && !_addresses.AreClusterMembersOnly)
        {
            peer.Drain.SuccessorsWanted += DialNowAsync;
            _reporter.ExpectNetwork(isExpected: true);
        }

        _stop = CancellationTokenSource.CreateLinkedTokenSource(peer.Stopped);
        _stopping = _stop.Token;
        if (saved?.Warning is { } warning)
            _reporter.WarnOnce(warning);

        _running = Task.Run(RunAsync);
    }

    /// <summary>
    /// Completes when the peer has joined, or when every bootstrap peer has failed once; the keeper then keeps retrying. Fails with
    /// <see cref="PeerUnavailableException"/> if the peer or the keeper stops first.
    /// </summary>
    public Task<JoinCompleted> Tried => _tried.Task;

    /// <summary>Starts to keep a peer connected, until the keeper is disposed or the peer stops.</summary>
    /// <param name="peer">The peer. It needs a key to dial others.</param>
    /// <param name="options">Where to find bootstrap peers.</param>
    /// <exception cref="SeedException">The file of saved contacts cannot be used.</exception>
    public static async Task<SeedKeeper> StartAsync(HyperTokenPeer peer, SeedOptions options)
    {
        ArgumentNullException.ThrowIfNull(peer);
        ArgumentNullException.ThrowIfNull(options);
        var saved = options.ContactsPath is { } path ? await SavedContacts.OpenAsync(path, peer.Stopped).ConfigureAwait(false) : null;
        return new SeedKeeper(peer, options, saved);
    }

    /// <summary>Stops the keeper. The peer itself keeps running.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_isDisposed)
            return;

        _isDisposed = true;
        _peer.Drain.SuccessorsWanted -= DialNowAsync;
        await _stop.CancelAsync().ConfigureAwait(false);
        await (_joiningAlone ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _running.ConfigureAwait(false);
        _stop.Dispose();
    }

    /// <summary>Dials the bootstrap peers without waiting for their back-off.</summary>
    internal Task DialNowAsync() => _dialNow.MakeAsync();

    private async Task RunAsync()
    {
        try
        {
            while (true)
            {
                _nextPollAt = _clock.Now + PollInterval;
                var request = TakeDialRequest();
                await PollAsync().ConfigureAwait(false);
                request?.Complete();
                if (_nextPollAt - _clock.Now is var pause && pause > TimeSpan.Zero)
                    await _dialNow.Made.WaitAsync(pause, _stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

                _stopping.ThrowIfCancellationRequested();
            }
        }
        catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
        {
            // The peer or the keeper has stopped.
        }
        finally
        {
            // Reading the exception marks it as observed, because nobody has to await Tried.
            if (_tried.TrySetException(new PeerUnavailableException($"Peer {_peer.Id.ShortId} has stopped before it has joined.")))
                _ = _tried.Task.Exception;
        }
    }

    private DialRequest? TakeDialRequest()
    {
        if (!_dialNow.Made.IsCompleted)
            return null;

        _dialBackoff = NewDialBackoff();
        return Interlocked.Exchange(ref _dialNow, new DialRequest());
    }

    private async Task PollAsync()
    {
        if (await AnswerOrNullAsync(_peer.InspectAsync()).ConfigureAwait(false) is not { } report)
            return;

        var isAlone = IsAlone(report);
        if (isAlone)
        {
            var level = _addresses.AreClusterMembersOnly ? LogLevel.InfoLevel : LogLevel.WarningLevel;
            if (_hasJoined)
                _log.Log(level, cause: null, "Peer {Peer} has lost every other peer and looks for its network again", _peer.Id.ShortId);

            _hasJoined = false;
            _reporter.OnContactsLost();
            _seeds.Clear();
        }
        else
        {
            _reporter.OnConnected();
            ForgetLostSeeds(report);
        }

        var named = await _addresses
            .FindAsync(isAlone, _clock.Now, message => _reporter.OnFailed(message, PollInterval), _reporter.WarnOnce, _stopping)
            .ConfigureAwait(false);
        _failedMembers.KeepOnly(named);
        await JoinThroughAsync(named).ConfigureAwait(false);
        if (isAlone && !_hasJoined && _saved is not null)
            await JoinThroughAsync(_saved.Addresses).ConfigureAwait(false);
        if (!_hasJoined)
            BeginAlone();
        if (!isAlone && _saved is not null)
            await SaveAsync(_saved, report).ConfigureAwait(false);
        if (!_reporter.IsInNetwork)
            _reporter.OnAlone(isFirst: _addresses.HaveAllSourcesAnswered && named.All(HasNoOtherPeer));

        // Unless a join has completed Tried already, report that no contacts were found.
        _tried.TrySetResult(new JoinCompleted(0, 0, 0));
    }

    /// <summary>
    /// Forgets bootstrap peers that are neither contacts nor linked, so that they are dialled again. Most of them are healthy and just do
    /// not fit into the routing table, so these checks back off.
    /// </summary>
    private void ForgetLostSeeds(PeerReport report)
    {
        var now = _clock.Now;
        foreach (var (address, seed) in _seeds)
        {
            if (report.Table.Contains(seed.Id)
                || report.Links.Any(link => link.Id == seed.Id)
                || !_checkBackoff.MayDial(seed.Id.ToString(), now))
                continue;

            // No dial has failed: this only lengthens the wait before the next check.
            _checkBackoff.Failed(seed.Id.ToString(), now);
            _seeds.Remove(address);
        }
    }

    /// <summary>
    /// Joins through the first bootstrap peer that responds, and again when the other dials have completed. Until one responds, it tries
    /// the whole list, because only the last address may be alive.
    /// </summary>
    private async Task JoinThroughAsync(IEnumerable<string> addresses)
    {
        var now = _clock.Now;
        var pending = new Queue<string>(addresses.Where(
            address => !_seeds.ContainsKey(address) && !_ownAddresses.Contains(address) && _dialBackoff.MayDial(address, now)));
        var seedCountAtJoin = _seeds.Count;
        var remainingDials = MaxSeeds - _seeds.Count;
        var maxConcurrent = MaxSeeds;
        var dialling = new List<Task<(string Address, Contact? Seed, Exception? Failure)>>();
        while (true)
        {
            while (pending.Count > 0 && dialling.Count + _seeds.Count < maxConcurrent && (remainingDials > 0 || !_hasJoined))
            {
                dialling.Add(IntroduceAsync(pending.Dequeue()));
                remainingDials--;
            }

            if (dialling.Count == 0)
                break;

            if (await FirstOfAsync(dialling).ConfigureAwait(false) is not { } dialled)
            {
                maxConcurrent = _seeds.Count > 0 ? maxConcurrent : Math.Min(maxConcurrent + MaxSeeds, MaxDials);
                continue;
            }

            dialling.Remove(dialled);
            var (address, seed, failure) = await dialled.ConfigureAwait(false);
            if (seed is null)
            {
                OnDialFailed(address, failure!);
                continue;
            }

            _dialBackoff.Succeeded(address);
            _failedMembers.Forget(address);
            _seeds[address] = seed;
            maxConcurrent = MaxSeeds;
            if (!_hasJoined && await JoinAsync(address).ConfigureAwait(false))
                seedCountAtJoin = _seeds.Count;
        }

        if (_hasJoined && _seeds.Count > seedCountAtJoin)
            await JoinThroughAllAsync().ConfigureAwait(false);
    }

    /// <summary>Returns the first task that completes, or null after <see cref="DialMoreAfter"/>.</summary>
    private async Task<Task<TAnswer>?> FirstOfAsync<TAnswer>(IReadOnlyCollection<Task<TAnswer>> tasks)
    {
        using var cancelTimeout = CancellationTokenSource.CreateLinkedTokenSource(_stopping);
        var timeout = Task.Delay(DialMoreAfter, cancelTimeout.Token);
        var ended = await Task.WhenAny([.. tasks, timeout]).ConfigureAwait(false);
        await cancelTimeout.CancelAsync().ConfigureAwait(false);
        _stopping.ThrowIfCancellationRequested();
        return ended == timeout ? null : (Task<TAnswer>)ended;
    }

    private async Task<bool> JoinAsync(string address)
    {
        if (await JoinThroughAllAsync().ConfigureAwait(false) is not { } joined)
        {
            _seeds.Remove(address);
            return false;
        }

        _hasJoined = true;
        _reporter.OnJoined(address, joined.Contacts);
        _tried.TrySetResult(joined);
        return true;
    }

    /// <summary>
    /// Joins through all bootstrap peers that have answered. A leaf waits until one of them accepts it; if they all go away meanwhile, this
    /// returns null, and the keeper looks for others.
    /// </summary>
    private async Task<JoinCompleted?> JoinThroughAllAsync()
    {
        var joining = AnswerOrNullAsync(_peer.JoinAsync([.. _seeds.Values]));
        while (await Task.WhenAny(joining, Task.Delay(PollInterval, _stopping)).ConfigureAwait(false) != joining)
        {
            _stopping.ThrowIfCancellationRequested();
            if (await AnswerOrNullAsync(_peer.InspectAsync()).ConfigureAwait(false) is { } report && IsAlone(report))
                return null;
        }

        return await joining.ConfigureAwait(false);
    }

    private static DialBackoff NewDialBackoff() => new(MaxAddresses, NewRandom()) { Limit = MaxDialBackoff };

    private static RandomSource NewRandom() => new((ulong)Random.Shared.NextInt64());

    private static bool IsAlone(PeerReport report) => report.Links.Count == 0 && report.Table.Count == 0;

    private async Task<(string Address, Contact? Seed, Exception? Failure)> IntroduceAsync(string address)
    {
        try
        {
            return (address, await _peer.IntroduceAsync(address).WaitAsync(_stopping).ConfigureAwait(false), null);
        }
        catch (Exception failure)
            when (failure is DialException or PeerUnavailableException or PeerBusyException or AskTimeoutException or ArgumentException)
        {
            return (address, null, failure);
        }
    }

    private void OnDialFailed(string address, Exception failure)
    {
        _stopping.ThrowIfCancellationRequested();
        if (failure is DialException { IsSelf: true })
        {
            _ownAddresses.Add(address);
            _log.Info("Peer {Peer} was told to join through {Address}, which is its own address", _peer.Id.ShortId, address);
            return;
        }

        var retryAt = _dialBackoff.Failed(address, _clock.Now);
        _nextPollAt = Instant.Min(_nextPollAt, retryAt);
        if (_addresses.IsMember(address) && _failedMembers.TryTolerateFailure(address, failure))
            _log.Debug("Peer {Peer} cannot use a member of its cluster now: {Cause}", _peer.Id.ShortId, failure.Message);
        else
            _reporter.OnFailed(failure.Message, retryAt - _clock.Now);
    }

    private bool HasNoOtherPeer(string address) => _ownAddresses.Contains(address) || _failedMembers.RunsNoPeer(address);

    /// <summary>Makes the peer the first of its network until it finds another. A peer that nobody can dial has to wait instead.</summary>
    private void BeginAlone()
    {
        if (_joiningAlone is not null || !_peer.Contact.IsDialable)
            return;

        // A single process has no port, and has said so itself.
        if (_peer.Cluster is not { IsSingleProcess: true })
            _log.Info("Peer {Peer} has found no other peer yet and begins alone; others can join through it", _peer.Id.ShortId);

        _joiningAlone = AnswerOrNullAsync(_peer.JoinAsync());
    }

    private async Task SaveAsync(SavedContacts saved, PeerReport report)
    {
        try
        {
            await saved.SaveAsync(report, _clock.Now).ConfigureAwait(false);
        }
        catch (SeedException failure)
        {
            _reporter.OnSaveFailed(failure);
        }
    }

    /// <summary>
    /// Waits for an answer of the peer. Returns null if the peer has crashed or the request has timed out; the keeper then asks again.
    /// </summary>
    private async Task<TAnswer?> AnswerOrNullAsync<TAnswer>(Task<TAnswer> answer)
        where TAnswer : class
    {
        try
        {
            return await answer.WaitAsync(_stopping).ConfigureAwait(false);
        }
        catch (Exception crashed) when (crashed is PeerUnavailableException or AskTimeoutException)
        {
            _stopping.ThrowIfCancellationRequested();
            return null;
        }
    }
}
