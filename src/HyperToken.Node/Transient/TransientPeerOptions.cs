using System.CommandLine;
using Akka.Configuration;
using HyperToken.Configuration;
using HyperToken.Node.CommandLine;
using HyperToken.Node.Configuration;
using HyperToken.Node.Logs;
using HyperToken.Node.Reporting;
using HyperToken.Seeds;

namespace HyperToken.Node.Transient;

/// <summary>The options of the verbs that join a network for a short time, such as <c>claim</c> and <c>publish</c>.</summary>
/// <param name="defaultJoin">The address to join through without <c>--join</c>, or null if the option is required.</param>
internal sealed class TransientPeerOptions(string? defaultJoin = null)
{
    private readonly JoinOptions _join = new();
    private readonly Option<string?> _secret = CommonOptions.Secret();
    private readonly Option<string?> _config = CommonOptions.Config();
    private readonly Option<bool> _json = CommonOptions.Json();

    /// <summary>Defaults to <c>error</c>: the verb reports an unreachable network itself, and warnings would only repeat that.</summary>
    private readonly LogLevelOption _logLevel = new("error");

    /// <summary>Adds the options to a verb.</summary>
    public void AddTo(Command command)
    {
        _join.AddJoinTo(command);
        foreach (var option in (Option[])[_secret, _config, _json])
            command.Options.Add(option);

        _logLevel.AddTo(command);
        command.Validators.Add(result =>
        {
            if (defaultJoin is null && !_join.IsGiven(result))
                result.AddError($"{command.Name} needs --join ADDRESS: a peer or relay of the network");
        });
    }

    public EventWriter OpenOutput(ParseResult parsed) => new(parsed.InvocationConfiguration.Output, parsed.GetValue(_json));

    /// <summary>Prepares the peer that the command line asks for.</summary>
    /// <exception cref="UsageException">A file cannot be used.</exception>
    /// <exception cref="HyperTokenConfigurationException">A setting is wrong.</exception>
    public TransientPeer ReadPeer(ParseResult parsed)
    {
        var config = ConfigurationFactory.ParseString(_join.ToHocon(parsed) + SecretFile.ToNetworkSecretHocon(parsed.GetValue(_secret)))
            .WithFallback(ActorSystemConfig.Read(parsed.GetValue(_config)));

        // Rejects invalid settings before anything runs.
        HyperTokenSettings.Create(config);
        var seeds = _join.Read(parsed);
        if (seeds.Sources.Count == 0)
            seeds = seeds with { Sources = [SeedSource.Parse(defaultJoin!)] };

        return new TransientPeer(seeds, _logLevel.Apply(parsed, config));
    }
}
