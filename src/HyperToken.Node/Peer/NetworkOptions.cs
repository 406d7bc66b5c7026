using System.CommandLine;
using System.CommandLine.Parsing;
using Akka.Configuration;
using HyperToken.Common.UserInput;
using HyperToken.Messaging.Status;
using HyperToken.Node.CommandLine;
using HyperToken.Node.Configuration;
using HyperToken.Node.Inspect;
using HyperToken.Node.Logs;
using HyperToken.Node.Pbm;
using HyperToken.Node.Reporting;
using HyperToken.Overlay.Identity;
using HyperToken.Storage;
using HyperToken.Transport;

namespace HyperToken.Node.Peer;

/// <summary>The options of the verbs that run one peer on a network: <c>peer</c> and <c>relay</c>.</summary>
internal sealed class NetworkOptions
{
    public const string ExitCodesHelp = """
        Exit code:
          0  the process was stopped, or an operator made it leave the network
          1  the process crashed, or its Akka cluster downed it; the log says why
          2  wrong usage, a port in use or an unusable file; one line on standard error says what is wrong and how to fix it
        """;

    /// <summary>
    /// The environment variable with the default of <c>--advertise</c>. Docker Swarm expands templates, such as the container's task name,
    /// in environment variables but not on the command line.
    /// </summary>
    public const string AdvertiseVariable = "HYPERTOKEN_ADVERTISE";

    private readonly Option<string> _listen;
    private readonly JoinOptions _join = new();
    private readonly Option<string?> _advertise = new("--advertise")
    {
        Description = "Address at which other peers reach this peer, such as a name or a proxy. Without it, the peer finds its own IP "
            + $"address [default: the environment variable {AdvertiseVariable}]",
        HelpName = "URL",
        DefaultValueFactory = static _ => Environment.GetEnvironmentVariable(AdvertiseVariable) is { Length: > 0 } given ? given : null,
    };

    private readonly Option<string?> _folder = new("--folder")
    {
        Description = "Folder for the peer's key, contacts, claims and bans, in place of an option for each; created if it does not exist",
        HelpName = "FOLDER",
    };

    private readonly Option<string?> _key = new("--key")
    {
        Description = "File with the peer's private key, which determines its id; created if it does not exist. "
            + "Without this option, the peer gets a new id at each start",
        HelpName = "FILE",
    };

    private readonly StoreOption _claims = StoreOption.Claims("Requires --key");
    private readonly Option<bool> _claimsInMemory = new("--claims-in-memory")
    {
        Description = "Take claims although no keeper has a file, so that they are lost when all their keepers stop. "
            + "Without this or --claims on some keeper, claiming is refused",
    };

    private readonly StoreOption _bans = StoreOption.Bans();
    private readonly StoreOption _messageLog = StoreOption.MessageLog();
    private readonly Option<string?> _name = new("--name")
    {
        Description = "Name of this process in 'hypertoken status', in traces, and beside its lines on terminals "
            + "[default: the machine's name]",
        HelpName = "NAME",
    };

    private readonly Option<string?> _secret = CommonOptions.Secret();
    private readonly Option<bool> _open = new("--open")
    {
        Description = "Let anybody who reaches this peer join, read all broadcasts and publish. "
            + "Peers from other machines need this or --secret-file, and so do all peers that join a relay",
    };

    private readonly Option<string?> _config = CommonOptions.Config();
    private readonly Option<bool> _json = CommonOptions.Json();
    private readonly Option<bool> _logJson = new("--log-json")
    {
        Description = "Like --json, but also write log messages to standard output, as events named 'log', instead of to standard error",
    };
    private readonly LogLevelOption _logLevel;
    private readonly AdminOptions _admin = new();
    private readonly PbmOption _pbm = new();
    private readonly ClusterOptions _cluster = new();

    /// <param name="listenDescription">The description of <c>--listen</c>.</param>
    /// <param name="defaultListen">The default of <c>--listen</c>.</param>
    /// <param name="defaultLogLevel">The default of <c>--log-level</c>.</param>
    public NetworkOptions(string listenDescription, string defaultListen, string defaultLogLevel)
    {
        _listen = EndpointOption.Create("--listen", listenDescription, defaultListen);
        _logLevel = new LogLevelOption(defaultLogLevel);
    }

    /// <summary>Adds the shared options and the verb's own options to a verb.</summary>
    public void AddTo(Command command, params Option[] verbOptions)
    {
        command.Options.Add(_listen);
        _join.AddTo(command);
        Option[] options =
        [
            _advertise, _folder, _key, _bans, _claims, _claimsInMemory, _messageLog, _name, _secret, _open,
            .. verbOptions, _config, _json, _logJson,
        ];
        foreach (var option in options)
            command.Options.Add(option);

        _logLevel.AddTo(command);
        _admin.AddTo(command);
        _pbm.AddTo(command);
        _cluster.AddTo(command);
        _claims.Requires(_key, PeerSetup.ClaimsNeedKeyError);
        _folder.Validators.Add(result =>
        {
            if (result.GetValue(_folder) is "")
                result.AddError("--folder is ''; allowed: the path of a folder");
        });
        _name.Validators.Add(result =>
        {
            if (result.GetValue(_name) is { } name && (name.Length is 0 or > NodeStatus.MaxNameLength || name.Any(char.IsControl)))
                result.AddError($"--name is '{Printable.Of(name)}'; allowed: 1 to {NodeStatus.MaxNameLength} characters on one line");
        });
        _advertise.Validators.Add(result =>
        {
            if (result.GetValue(_advertise) is { } address && !IsAddress(FirstOf(address)))
                result.AddError(
                    $"{AdvertiseSource(result)} is '{address}'; allowed: an address of at most {Contact.MaxAddressLength} characters that "
                    + "begins with ws:// or wss://, as in ws://127.0.0.1:4100/overlay");
        });
    }

    /// <summary>Rejects options that do not apply to a leaf, and requires a bootstrap peer.</summary>
    public void ValidateLeaf(CommandResult result)
    {
        if (result.GetResult(_listen) is { Implicit: false } || result.GetResult(_advertise) is { Implicit: false })
            result.AddError("--leaf makes no sense with --listen or --advertise: a leaf has no address");
        else if (_cluster.IsGiven(result))
            result.AddError("--leaf makes no sense with --cluster: the other nodes connect to this one");
        else if (result.GetValue(_claims) is not null)
            result.AddError("--leaf makes no sense with --claims: leaves keep none");
        else if (result.GetValue(_claimsInMemory))
            result.AddError("--leaf makes no sense with --claims-in-memory: leaves keep none");
        else if (!_join.IsGiven(result) && result.GetValue(_folder) is null)
            result.AddError("--leaf needs --join ADDRESS: a leaf relies on the peers it joins through");
    }

    public string? ConfigPath(ParseResult parsed) => parsed.GetValue(_config);

    /// <summary>Reserves standard output for the events, and with <c>--log-json</c> for the log.</summary>
    public EventWriter OpenOutput(ParseResult parsed)
    {
        var output = EventWriter.OpenQueuedStandardOutput(parsed.GetValue(_json) || parsed.GetValue(_logJson));
        if (parsed.GetValue(_logJson))
            StandardErrorLogger.Events = output;

        return output;
    }

    /// <summary>Overrides a configuration with the settings from these options.</summary>
    /// <exception cref="UsageException">The file of the secret cannot be read.</exception>
    public Config Configure(ParseResult parsed, Config config) =>
        ConfigurationFactory.ParseString(
            (ReadFolder(parsed) is { } folder ? $"hypertoken.claims.file = {HoconVariables.Quote(folder.Claims)}\n" : "")
            + _cluster.ToHocon(parsed, config) + _claims.ToHocon(parsed) + _messageLog.ToHocon(parsed) + _bans.ToHocon(parsed)
            + _join.ToHocon(parsed) + SecretFile.ToNetworkSecretHocon(parsed.GetValue(_secret))
            + (parsed.GetValue(_claimsInMemory) ? "hypertoken.claims.in-memory = on\n" : "")
            + (parsed.GetValue(_open) ? "hypertoken.open = on\n" : ""))
            .WithFallback(config);

    /// <summary>The validated options.</summary>
    /// <param name="parsed">The command line.</param>
    /// <param name="compose">Reads and validates the configuration, without the log level option.</param>
    public PeerSettings Read(ParseResult parsed, Func<Config> compose)
    {
        var config = compose();
        var pbm = _pbm.Read(parsed);
        var admin = _admin.Read(parsed);
        var level = _logLevel.Read(parsed, config);
        var folder = ReadFolder(parsed);
        var seeds = _join.Read(parsed);
        return new PeerSettings
        {
            Listen = Endpoints.TryParse(parsed.GetValue(_listen))!,
            Seeds = seeds with { ContactsPath = seeds.ContactsPath ?? folder?.Contacts, SuppressesLogging = parsed.GetValue(_logJson) },
            Advertise = ReadAdvertised(parsed),
            Folder = folder,
            KeyPath = parsed.GetValue(_key) ?? folder?.Key,
            Name = parsed.GetValue(_name) ?? Environment.MachineName,
            Admin = admin,
            Pbm = pbm,
            IsInCluster = _cluster.IsGiven(parsed),
            ClusterTls = _cluster.Tls.Read(parsed, config),
            SystemName = _cluster.SystemName(parsed),
            Config = LogLevelOption.Apply(level, PbmHost.Configure(pbm, config), mayChange: admin is not null),
            LogLevel = level,
            ConfigPath = ConfigPath(parsed),
            ReadAgain = () => Read(parsed, compose),
        };
    }

    private PeerFolder? ReadFolder(ParseResult parsed) => parsed.GetValue(_folder) is { } path ? new PeerFolder(path) : null;

    private string? ReadAdvertised(ParseResult parsed)
    {
        if (parsed.GetValue(_advertise) is not { } given)
            return null;

        var first = FirstOf(given);
        if (first != given)
            parsed.InvocationConfiguration.Error.WriteLine(
                $"hypertoken: {AdvertiseSource(parsed.GetResult(_advertise))} has several addresses; only the first is used, {first}.");

        return first;
    }

    private static string AdvertiseSource(OptionResult? result) => result is { Implicit: false } ? "--advertise" : AdvertiseVariable;

    private static string FirstOf(string addresses) => PeerAddress.Split(addresses) is [var first, _, ..] ? first : addresses;

    private static bool IsAddress(string text) =>
        text.Length <= Contact.MaxAddressLength && Uri.TryCreate(text, UriKind.Absolute, out var uri) && uri.Scheme is ("ws" or "wss");
}
