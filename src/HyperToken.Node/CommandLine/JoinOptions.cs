using System.CommandLine;
using System.CommandLine.Parsing;
using HyperToken.Node.Reporting;
using HyperToken.Overlay.Handshake;
using HyperToken.Seeds;
using HyperToken.Transport;

namespace HyperToken.Node.CommandLine;

/// <summary>The options that name a network, and the peers through which to join it.</summary>
internal sealed class JoinOptions
{
    private readonly Option<string[]> _join = new("--join")
    {
        Description = "Address of a bootstrap peer through which to join the network; the formats are listed below. "
            + "Repeat the option or use commas to give several. They are tried until one responds",
        HelpName = "ADDRESS",
        CustomParser = SplitAddresses,
    };

    private readonly Option<string?> _contacts = new("--contacts")
    {
        Description = "File in which to save the addresses of known peers, so that the peer can rejoin after a restart even if no "
            + "bootstrap peer responds",
        HelpName = "FILE",
    };

    private readonly Option<string[]> _network = new("--network")
    {
        Description = "Name of the network; peers whose names differ do not link. To name or rename a running network, repeat the option: "
            + "the first name is used, and all are accepted, also the empty one",
        HelpName = "NAME",
    };

    public JoinOptions()
    {
        _join.Validators.Add(result =>
        {
            foreach (var text in result.GetValue(_join) ?? [])
            {
                if (!SeedSource.TryParse(text, out _))
                    result.AddError($"--join is '{text}'; allowed: {SeedSource.Forms}");
            }
        });
        _network.Validators.Add(result =>
        {
            if (result.GetValue(_network) is { } texts && NamesIn(texts) is null)
                result.AddError($"--network is '{Printable.Of(string.Join(',', texts))}'; allowed: {NetworkNames.Rule}");
        });
    }

    /// <summary>Explains <c>--join</c> below the options.</summary>
    public const string Help = """
        Addresses of bootstrap peers (--join):
          ws://host:port   the address that a peer or relay prints when it starts; wss:// with TLS. A bare host:port means ws://
          dns://name:port  all addresses of a DNS name, without TLS; resolved again while the peer has no contacts
          file:PATH        a file with one address per line; read again while the peer has no contacts
        """;

    /// <summary>
    /// Reads the values of an option, each of which may hold several addresses. An empty value stays, so that it is rejected.
    /// </summary>
    public static string[] SplitAddresses(ArgumentResult values) =>
        [.. values.Tokens.SelectMany(token => PeerAddress.Split(token.Value).DefaultIfEmpty(token.Value))];

    /// <summary>Adds the options to a verb.</summary>
    public void AddTo(Command command)
    {
        AddJoinTo(command);
        command.Options.Add(_contacts);
    }

    /// <summary>Adds the options to a verb whose peer leaves at once and has no contacts to save.</summary>
    public void AddJoinTo(Command command)
    {
        command.Options.Add(_join);
        command.Options.Add(_network);
    }

    /// <summary>Converts <c>--network</c> to a HOCON setting; empty if it is not given.</summary>
    public string ToHocon(ParseResult parsed) => parsed.GetValue(_network) is [_, ..] texts
        ? $"hypertoken.network = [{string.Join(", ", NamesIn(texts)!.All.Select(name => $"\"{name}\""))}]\n"
        : "";

    /// <summary>Whether the command line names a bootstrap peer, or a file that may name one.</summary>
    public bool IsGiven(CommandResult result) => result.GetValue(_join) is { Length: > 0 } || result.GetValue(_contacts) is not null;

    /// <summary>The validated options.</summary>
    public SeedOptions Read(ParseResult parsed) => new()
    {
        Sources = [.. (parsed.GetValue(_join) ?? []).Select(SeedSource.Parse)],
        ContactsPath = parsed.GetValue(_contacts),
    };

    private static NetworkNames? NamesIn(string[] texts) =>
        NetworkNames.Parse(string.Join(',', texts.Select(text => text.Length == 0 ? "\"\"" : text)));
}
