using System.CommandLine;
using System.Net;
using HyperToken.Common.UserInput;

namespace HyperToken.Node.Pbm;

/// <summary>
/// The option <c>--pbm</c>. A build without Petabridge.Cmd also recognises the option, and explains how to build with it.
/// </summary>
internal sealed class PbmOption
{
    private const string HowToBuild = "In a clone of the repository, run 'dotnet publish src/HyperToken.Node -o artifacts/pbm "
        + "-p:PetabridgeCmd=true', "
        + "or build the image with '--build-arg PetabridgeCmd=true'. --admin and 'hypertoken inspect' work in every build";

    private readonly Option<string?> _option = new("--pbm")
    {
        Description = "Loopback address to listen on for pbm (Petabridge.Cmd), such as 127.0.0.1:9110. "
            + (PbmHost.IsBuiltIn ? "pbm has no authentication" : "Not in this build: it requires -p:PetabridgeCmd=true"),
        HelpName = "ADDRESS:PORT",
    };

    /// <summary>Adds the option to a verb.</summary>
    public void AddTo(Command command)
    {
        command.Options.Add(_option);
        _option.Validators.Add(result =>
        {
            var text = result.GetValue(_option);
            var endpoint = Endpoints.TryParse(text);
            if (endpoint is not null && !IPAddress.IsLoopback(endpoint.Address))
                result.AddError($"--pbm is '{text}', but pbm has no authentication; write --pbm 127.0.0.1:{endpoint.Port}");
            else if (!PbmHost.IsBuiltIn)
                result.AddError($"--pbm needs a program that was built with Petabridge.Cmd. {HowToBuild}");
            else if (endpoint is null)
                result.AddError($"--pbm is '{text}'; allowed: an IP address and a port, as in 127.0.0.1:9110; port 0 picks a free one");
        });
    }

    /// <summary>Returns the address for pbm's host, or null for no host. Binds it briefly, to test it and to resolve port 0.</summary>
    /// <exception cref="UsageException">The address cannot be used.</exception>
    public IPEndPoint? Read(ParseResult parsed) =>
        Endpoints.TryParse(parsed.GetValue(_option)) is { } given ? PbmHost.Probe(given) : null;
}
