using System.CommandLine;
using System.CommandLine.Help;
using System.Globalization;
using Akka.Configuration;
using HyperToken.Configuration;
using HyperToken.Node.CommandLine;
using HyperToken.Node.Configuration;
using HyperToken.Node.Peer;
using HyperToken.Relay;
using HyperToken.Relay.Access;
using HyperToken.Relay.Clients;
using HyperToken.Relay.Overlay;
using HyperToken.Relay.Rooms;
using HyperToken.Transport;

namespace HyperToken.Node.Relay;

/// <summary>The verb <c>relay</c>: reads its options and runs it.</summary>
internal sealed class RelayCommand
{
    /// <summary>Makes a relay a permanent supernode, because it runs all the time. Peers without an address attach to it.</summary>
    private static readonly Config Defaults = ConfigurationFactory.ParseString(
        "hypertoken { strategy = hybrid, supernode.permanent = on }");

    private readonly NetworkOptions _network = new(
        "Address to listen on for clients. Other relays and peers connect to the same address, at the path /overlay",
        "127.0.0.1:3000",
        defaultLogLevel: "info");
    private readonly Option<string?> _rateLimit = new("--rate-limit")
    {
        Description = "Maximum messages per second from one client, or 'off'. The relay disconnects a client that sends more, unless "
            + "relay.rate-limit.on-exceeded is drop [default: 100, or relay.rate-limit of --config]",
        HelpName = "N",
    };

    /// <summary>Accepted, but without effect: every relay is strict.</summary>
    private readonly Option<string?> _access = new("--access") { Hidden = true };

    private readonly Option<string?> _certificate = new("--certificate")
    {
        Description = "Certificate for TLS, so that clients connect to wss://…: "
            + "a PEM file together with --certificate-key, or a PFX file without a password",
        HelpName = "FILE",
    };

    private readonly Option<string?> _certificateKey =
        new("--certificate-key") { Description = "PEM file with the certificate's private key", HelpName = "FILE" };

    private readonly Option<string?> _clientToken = new("--client-token-file")
    {
        Description = "File with the accepted client tokens, one per line. A client must present one, a page as its option 'token'. "
            + "Without a token or JWT keys, clients are not authenticated",
        HelpName = "FILE",
    };

    private readonly Option<bool> _publicLobby = new("--public-lobby")
    {
        Description = "Let clients without a token exchange broadcasts, direct messages and claims with the peers of a network that has "
            + "a secret, or of a cluster",
    };

    private readonly Option<string?> _turnSecret = new("--turn-secret-file")
    {
        Description = "File with the secret of the TURN servers in relay.ice.servers (static-auth-secret of coturn)",
        HelpName = "FILE",
    };

    private readonly Option<string?> _roomFolder = new("--room-folder")
    {
        Description = "Folder in which room state persists across restarts, for rooms whose clients request it with keepState. "
            + "Each relay needs its own",
        HelpName = "FOLDER",
    };

    private readonly Option<bool> _roomsInMemory = new("--rooms-in-memory")
    {
        Description = "Accept that a restart loses such state, because no relay has a --room-folder. Otherwise its pages get an error",
    };

    private readonly JwtOptions _jwt = new();

    private RelayCommand()
    {
    }

    public static Command Create()
    {
        var relay = new RelayCommand();
        var command = new Command(
            "relay", "Runs a relay for HyperToken clients such as browsers. Relays that join each other act as one relay.");
        relay._rateLimit.Validators.Add(result =>
        {
            var text = result.GetValue(relay._rateLimit);
            if (text is not (null or "off")
                && !(int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var limit) && limit is >= 1 and <= 100_000))
                result.AddError($"--rate-limit is '{text}'; allowed: a whole number from 1 to 100000, or off");
        });
        relay._access.Validators.Add(result =>
        {
            if (result.GetValue(relay._access) is not (null or "strict") and var mode)
                result.AddError($"--access is '{mode}'; allowed: strict, which every relay is. Remove --access");
        });
        command.Validators.Add(result =>
        {
            if (result.GetValue(relay._certificateKey) is not null && result.GetValue(relay._certificate) is null)
                result.AddError("--certificate-key makes no sense without --certificate FILE");
        });
        Option[] own =
            [relay._rateLimit, relay._certificate, relay._certificateKey, relay._clientToken, relay._turnSecret, relay._roomFolder];
        relay._network.AddTo(command, [.. own, relay._roomsInMemory, relay._publicLobby, relay._access, .. relay._jwt.All]);
        command.SetAction(relay.RunAsync);
        command.Options.Add(new HelpOption { Action = new VerbHelp(RelayHelp.Text) });
        return command;
    }

    private async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellation)
    {
        var peer = _network.Read(parsed, () => Compose(parsed));
        var certificate = parsed.GetValue(_certificate) is { } path ? new ServerCertificate(path, parsed.GetValue(_certificateKey)) : null;
        var jwt = _jwt.Read(parsed);
        var clients = ClientSettings.Create(peer.Config);
        var settings = new RelayRunSettings(peer, jwt?.ApplyTo(clients) ?? clients, certificate) { Jwt = jwt };
        var network = HyperTokenSettings.Create(peer.Config);
        AccessRules.ThrowIfOpenAndChecked(network, settings.Clients);
        if (peer.Seeds is { Sources.Count: > 0 } && network is { ChecksPeers: false, IsOpen: false })
            throw new UsageException($"the peers of the network that this relay joins can read all its rooms. {Admission.Remedy}");

        PrepareFolder(clients.RoomFolder);
        using var signals = StopSignals.IncludingClosedOutput(cancellation);
        using var output = _network.OpenOutput(parsed);
        return await new RelayRun(settings, output).RunAsync(signals.Token);
    }

    private static void PrepareFolder(string? folder)
    {
        try
        {
            if (folder is not null)
                RoomFiles.Prepare(folder);
        }
        catch (Exception wrong) when (wrong is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new UsageException($"--room-folder {folder} cannot be used: {wrong.Message} Name a folder that the relay may write to.");
        }
    }

    /// <summary>Reads the configuration, and rejects invalid settings before anything runs with them.</summary>
    private Config Compose(ParseResult parsed)
    {
        var baseConfig = _network.Configure(parsed, ActorSystemConfig.Read(_network.ConfigPath(parsed))).WithFallback(Defaults);
        var clientHocon = RateLimit(parsed.GetValue(_rateLimit), baseConfig)
            + (parsed.GetValue(_publicLobby) ? "hypertoken.relay.public-lobby = on\n" : "")
            + (parsed.GetValue(_roomsInMemory) ? "hypertoken.relay.room.in-memory = on\n" : "")
            + SecretFile.ToHocon(
                "hypertoken.relay.client-token", _clientToken.Name, parsed.GetValue(_clientToken), SettingsReader.MaxSecrets)
            + SecretFile.ToHocon("hypertoken.relay.ice.turn-secret", _turnSecret.Name, parsed.GetValue(_turnSecret), maxCount: 1)
            + (parsed.GetValue(_roomFolder) is { } folder ? $"hypertoken.relay.room.folder = {HoconVariables.Quote(folder)}\n" : "");
        var config = ConfigurationFactory.ParseString(clientHocon).WithFallback(baseConfig);

        // Called only because they throw if a setting is invalid.
        HyperTokenSettings.Create(config);
        OverlayListenerSettings.Create(config);
        return config;
    }

    /// <summary>Converts <c>--rate-limit</c> to HOCON. A given limit applies even if the configuration turns rate limits off.</summary>
    private static string RateLimit(string? limit, Config baseConfig)
    {
        const string OnExceeded = "hypertoken.relay.rate-limit.on-exceeded";
        return limit switch
        {
            null => "",
            "off" => $"{OnExceeded} = off\n",
            _ => $"hypertoken.relay.rate-limit {{ max-messages = {limit}, window = 1 s }}\n"
                + (baseConfig.GetString(OnExceeded) == "off" ? $"{OnExceeded} = close\n" : ""),
        };
    }
}
