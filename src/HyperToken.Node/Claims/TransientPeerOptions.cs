using System.CommandLine;
using Akka.Configuration;
using HyperToken.Configuration;
using HyperToken.Node.CommandLine;
using HyperToken.Node.Logs;
using HyperToken.Node.Reporting;
using HyperToken.Node.Up;

namespace HyperToken.Node.Claims;

/// <summary>The options of the verbs that join a network for one request: <c>claim</c> and <c>find</c>.</summary>
internal sealed class TransientPeerOptions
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
            if (!_join.IsGiven(result))
                result.AddError($"{command.Name} needs --join ADDRESS: a peer or relay of the network");
        });
    }

    /// <summary>Prepares the run that the command line asks for.</summary>
    /// <exception cref="UsageException">A file cannot be used.</exception>
    /// <exception cref="HyperTokenConfigurationException">A setting is wrong.</exception>
    public ClaimsRun PrepareRun(ParseResult parsed)
    {
        var config = ConfigurationFactory.ParseString(SecretFile.ToNetworkSecretHocon(parsed.GetValue(_secret)))
            .WithFallback(UpSettings.MergeConfig(parsed.GetValue(_config), strategy: null, links: null, k: null, alpha: null, ttl: null));

        // Rejects invalid settings before anything runs.
        HyperTokenSettings.Create(config);
        var transientPeer = new TransientPeer(_join.Read(parsed), _logLevel.Apply(parsed, config));
        var output = parsed.InvocationConfiguration.Output;
        var error = parsed.InvocationConfiguration.Error;
        return new ClaimsRun(transientPeer, new EventWriter(output, parsed.GetValue(_json)), error);
    }
}
