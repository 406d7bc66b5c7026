using Akka.Actor;
using HyperToken.Inspection;
using HyperToken.Node.MessageLog;
using HyperToken.Node.Pbm;
using HyperToken.Node.Peer.FileTransfer;
using HyperToken.Node.Reload;
using HyperToken.Node.Reporting;
using HyperToken.Overlay.Broadcast;
using HyperToken.Peers;
using HyperToken.Relay.Overlay;

namespace HyperToken.Node.Peer;

/// <summary>One run of <c>peer</c>: listen, join, broadcast files and the lines of the input, print what others broadcast, leave.</summary>
internal sealed class PeerRun
{
    private static readonly TimeSpan NameTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan MaxWaitForName = TimeSpan.FromMilliseconds(300);

    private readonly PeerSettings _settings;
    private readonly bool _isLeaf;
    private readonly FileSender _sender;
    private readonly DownloadFolder? _folder;
    private readonly PrintedSubscription? _subscription;
    private readonly EventWriter _output;

    /// <summary>Null unless a person reads the output. Scripts get the lines without names.</summary>
    private NamedLines? _namedLines;

    /// <param name="settings">The validated options.</param>
    /// <param name="isLeaf">Whether the peer does not listen.</param>
    /// <param name="files">The files to send.</param>
    /// <param name="folder">Stores received files; null if they are not saved.</param>
    /// <param name="subscription">The named subscription that prints broadcasts; null to print them as they arrive.</param>
    /// <param name="output">Standard output.</param>
    public PeerRun(
        PeerSettings settings,
        bool isLeaf,
        IReadOnlyList<FileToSend> files,
        DownloadFolder? folder,
        PrintedSubscription? subscription,
        EventWriter output)
    {
        _settings = settings;
        _isLeaf = isLeaf;
        _sender = new FileSender(files, output);
        _folder = folder;
        _subscription = subscription;
        _output = output;
    }

    /// <returns>An <see cref="ExitCode"/>.</returns>
    /// <exception cref="UsageException">The port or the key file cannot be used.</exception>
    public async Task<int> RunAsync(CancellationToken stop)
    {
        using var folderLock = PeerSetup.OpenFolder(_settings);
        using var keys = PeerSetup.OpenKeys(_settings, _output);
        await using var listener = _isLeaf ? null : await PeerSetup.ListenAsync(_settings, at => OverlayListener.StartAsync(at));
        using var system = _settings.CreateSystem();
        var address = listener is null ? null : PeerSetup.AdvertisedAddress(_settings, listener.Endpoint, "ws");
        var peer = await PeerSetup.StartAsync(_settings, system, new PeerOptions { Keys = keys, Address = address });
        listener?.Serve(peer);
        await using var telemetry = await Telemetry.StartAsync(peer, _settings.Name);
        if (!_output.IsJson && !Console.IsOutputRedirected && _subscription is null)
        {
            var status = await NetworkStatus.StartAsync(peer, _settings.Name);
            _namedLines = new NamedLines(origin => status.AskNameAsync(origin, NameTimeout), _output, MaxWaitForName);
        }

        string? failure = null;
        await using (await peer.SubscribeAsync(OnPeerEvent))
        await using (var admin = await PeerSetup.OpenAdminAsync(
            _settings, peer, new Reloader(_settings, peer, config => listener?.Reload(OverlayListenerSettings.Create(config)), _output)))
        {
            PbmHost.Start(_settings, system);
            _output.Report(
                new PeerReadyEvent(VersionInfo.EngineName, peer.Id.ToString(), address is null ? null : PeerSetup.AddressOf(peer))
                {
                    Admin = admin?.Address.ToString(),
                });
            PbmHost.Announce(_settings.Pbm, _output);
            if (!_isLeaf)
                PeerSetup.WarnAboutListenAddress(_settings, peer, _output);

            var subscribing =
                _subscription?.StartAsync(peer, _output, message => HandleSubscriptionMessage(message, peer)) ?? Task.CompletedTask;
            using var end = CancellationTokenSource.CreateLinkedTokenSource(stop, peer.Stopped);
            var sending = await WorkAsync(system, peer, end.Token);
            if (peer.Stopped.IsCancellationRequested)
                failure = PeerSetup.FailureOf(system, peer);

            await PeerSetup.LeaveAsync(peer);
            await sending;
            await subscribing;
        }

        await (_namedLines?.Printed ?? Task.CompletedTask);
        await PeerSetup.StopAsync(_settings, system);
        return PeerSetup.ReportExit(failure, _output);
    }

    /// <returns>The sending of files, which ends when the peer has left.</returns>
    private async Task<Task> WorkAsync(ActorSystem system, HyperTokenPeer peer, CancellationToken stop)
    {
        await using var seeds = await PeerSetup.JoinAsync(_settings, system, peer, _output);
        var sending = _sender.RunAsync(peer, seeds.Tried, stop);
        await new LineSender(peer, _output).RunAsync(stop);

        // The peer keeps running after its input has ended.
        await Task.Delay(Timeout.Infinite, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // The drain may have to dial a bootstrap peer, so the keeper still runs.
        await peer.Drain.DrainBeforeStopAsync(peer.Stop.DrainLimit);
        return sending;
    }

    private void OnPeerEvent(IPeerEvent peerEvent)
    {
        switch (peerEvent)
        {
            // A named subscription prints the broadcasts itself, but does not receive direct messages.
            case MessageReceived message when _subscription is null || message.Body.Target is not null:
                Print(message.Body, message.Hops);
                break;
            case MembershipChanged { Change: MembershipChange.LinkOpened } opened:
                _output.Report(PeerLinkEvent.Of(opened.Contact, isOpen: true));
                if (opened.Contact.IsDialable)
                    _namedLines?.Expect(opened.Contact.Id);

                break;
            case MembershipChanged { Change: MembershipChange.LinkClosed } closed:
                _output.Report(PeerLinkEvent.Of(closed.Contact, isOpen: false));
                break;
            case ClaimsContradicted contradicted:
                _output.Report(ContradictionEvent.Of(contradicted));
                break;
        }
    }

    private void Print(EnvelopeBody message, int hops)
    {
        if (IsFile(message))
            Array.ForEach(Save(message), _output.Report);
        else if (_namedLines is not null)
            _namedLines.Add(message.Origin, PeerMessageEvent.Of(message, hops));
        else
            _output.Report(PeerMessageEvent.Of(message, hops));
    }

    /// <summary>
    /// Returns the events to print, after passing a file to <see cref="Save"/>. Ignores the peer's own broadcasts. The hop count is 0,
    /// because the log does not record it.
    /// </summary>
    private ProgramEvent[] HandleSubscriptionMessage(Confirmable<EnvelopeBody> received, HyperTokenPeer peer) =>
        received.Message.Origin == peer.Id ? []
        : IsFile(received.Message) ? Save(received.Message)
        : [PeerMessageEvent.Of(received.Message, hops: 0) with { MayBeRepeated = received.MayBeRepeated }];

    private static bool IsFile(EnvelopeBody message) =>
        message.ClientId is null && message.Type.StartsWith(FileToSend.TypePrefix, StringComparison.Ordinal);

    /// <summary>Saves a file if it should be saved, and returns the events that report it.</summary>
    private ProgramEvent[] Save(EnvelopeBody file)
    {
        var received = new FileReceivedEvent(file.Origin.ToString(), file.Type[FileToSend.TypePrefix.Length..], file.Payload.Length);
        try
        {
            return [received with { Path = _folder?.Save(received.Name, file.Payload) }];
        }
        catch (Exception unwritable) when (unwritable is IOException or UnauthorizedAccessException)
        {
            return [received, new ErrorEvent($"{received.Name} was not saved: {unwritable.Message}")];
        }
    }
}
