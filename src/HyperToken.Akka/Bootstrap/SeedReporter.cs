using Akka.Actor;
using Akka.Event;
using HyperToken.Overlay.Broadcast.Offline;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Runtime;
using HyperToken.Seeds;

namespace HyperToken.Bootstrap;

/// <summary>Reports a <see cref="SeedKeeper"/>'s progress to the log and the application, and to the peer's conditions.</summary>
internal sealed class SeedReporter(HyperTokenPeer peer, SeedOptions options, SavedContacts? saved, ILoggingAdapter log)
{
    private const int MaxWarnings = 4096;

    /// <summary>For log lines that duplicate an <see cref="ISeedEvent"/>.</summary>
    private readonly ILoggingAdapter _eventLog = options.SuppressesLogging ? NoLogger.Instance : log;
    private readonly HashSet<string> _warned = [];
    private readonly HashSet<string> _fileWarnings = [];
    private bool _wasInNetwork;
    private string? _lastFailure;

    /// <summary>Whether the peer has joined others, or others have joined it.</summary>
    public bool IsInNetwork { get; private set; }

    public void OnConnected()
    {
        IsInNetwork = _wasInNetwork = true;
        peer.LifeCycle.SetCondition(ConditionSource.Bootstrap, text: null);
    }

    /// <summary>Tells the peer whether others would miss the broadcasts that it publishes before it has joined.</summary>
    public void ExpectNetwork(bool isExpected) => peer.Actor.Tell(new SignalMessage(new NetworkExpected(isExpected)), ActorRefs.NoSender);

    public void OnContactsLost() => IsInNetwork = false;

    /// <param name="isFirst">Whether the sources name no other peer.</param>
    public void OnAlone(bool isFirst)
    {
        var what = _wasInNetwork ? "It has lost every other peer." : "It has reached none of the peers through which it should join.";
        var why = $"{what} {_lastFailure}".TrimEnd();
        var isFounder = isFirst && !_wasInNetwork && saved is not { Addresses.Count: > 0 };
        if (isFounder)
            ExpectNetwork(isExpected: false);

        // A ready peer stays ready: if all others are gone, load balancers must not drop the last running relay.
        var blocksReadiness = !isFirst && peer.LifeCycle.WhyNotJoined is not null;
        peer.LifeCycle.SetCondition(ConditionSource.Bootstrap, isFounder ? null : why, blocksReadiness);
    }

    public void OnJoined(string address, int contacts)
    {
        OnConnected();
        _warned.Clear();
        _eventLog.Info("Peer {Peer} has joined its network through {Address}; peers found: {Contacts}", peer.Id.ShortId, address, contacts);
        options.Report?.Invoke(new SeedJoined(address, contacts));
    }

    public void OnSaveFailed(SeedException failure)
    {
        if (_eventLog is not NoLogger)
            WarnOnce(failure.Message);

        ReportFailure(failure.Message, SavedContacts.SaveInterval);
    }

    /// <summary>Warns of a failure once, until the peer has joined: the same bootstrap peer may fail every minute for days.</summary>
    public void OnFailed(string message, TimeSpan retryAfter)
    {
        _lastFailure = message;
        if (_warned.Count < MaxWarnings && _warned.Add(message))
            _eventLog.Warning("Peer {Peer} cannot use a bootstrap peer: {Cause}", peer.Id.ShortId, message);
        else
            _eventLog.Debug("Peer {Peer} still cannot use a bootstrap peer: {Cause}", peer.Id.ShortId, message);

        ReportFailure(message, retryAfter);
    }

    /// <summary>Logs each problem with a file once, although the file is read or written repeatedly.</summary>
    public void WarnOnce(string message)
    {
        if (_fileWarnings.Count < MaxWarnings && _fileWarnings.Add(message))
            log.Warning("{Message}", message);
    }

    private void ReportFailure(string failure, TimeSpan retryAfter) =>
        options.Report?.Invoke(new SeedFailed(failure, retryAfter) { HasJoined = IsInNetwork });
}
