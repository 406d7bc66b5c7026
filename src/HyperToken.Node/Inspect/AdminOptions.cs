using System.CommandLine;
using System.CommandLine.Parsing;
using HyperToken.Configuration;
using HyperToken.Node.CommandLine;
using HyperToken.Relay.Admin;

namespace HyperToken.Node.Inspect;

/// <summary>The options that open a peer's admin endpoint.</summary>
internal sealed class AdminOptions
{
    private readonly Option<string?> _listen = new("--admin")
    {
        Description = "Address at which to serve a web page, Prometheus, and the commands that inspect or manage this process, such as "
            + "'hypertoken inspect'; port 0 picks a free one. Any address but loopback requires --admin-token-file. "
            + $"Without an address: {AdminRequestSettings.DefaultUrl}",
        HelpName = "HOST:PORT",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly Option<string?> _tokenFile = new("--admin-token-file")
    {
        Description = $"File with the token that every request to --admin must carry, at least {AdminSettings.MinTokenLength} characters. "
            + "Without it, only the process's account and root can change something, or see payloads and rooms",
        HelpName = "FILE",
    };

    /// <summary>Adds the options to a verb.</summary>
    public void AddTo(Command command)
    {
        command.Options.Add(_listen);
        command.Options.Add(_tokenFile);
        _listen.Validators.Add(ValidateAddress);
        _tokenFile.Requires(_listen, "--admin-token-file makes no sense without --admin HOST:PORT");
    }

    /// <summary>Returns the validated options, or null if no endpoint is wanted.</summary>
    /// <exception cref="UsageException">The token cannot be read.</exception>
    public AdminSettings? Read(ParseResult parsed)
    {
        if (parsed.GetResult(_listen) is not { } given)
            return null;

        var listen = AddressIn(given);
        return parsed.GetValue(_tokenFile) is { } path
            && SecretFile.Read(_tokenFile.Name, path, SettingsReader.MaxSecrets) is [var token, .. var others]
            ? AdminSettings.Parse(listen, token) with { OtherTokens = others }
            : AdminSettings.Parse(listen);
    }

    private string AddressIn(OptionResult result) => result.GetValue(_listen) ?? AdminRequestSettings.DefaultUrl;

    private void ValidateAddress(OptionResult result)
    {
        // Validate with a placeholder token. The file is read later, because it may be a pipe, which can be read only once.
        var anyToken = result.GetResult(_tokenFile) is null ? null : new string('x', AdminSettings.MinTokenLength);
        try
        {
            AdminSettings.Parse(AddressIn(result), anyToken);
        }
        catch (AdminSettingsException wrong)
        {
            var remedy = wrong.Message.Contains("a token is required", StringComparison.Ordinal) ? " (--admin-token-file)" : "";
            result.AddError($"--admin: {wrong.Message}{remedy}");
        }
    }
}
