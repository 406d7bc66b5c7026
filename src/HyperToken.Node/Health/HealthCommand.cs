using System.CommandLine;
using System.CommandLine.Help;
using System.Net;
using System.Net.Sockets;
using HyperToken.Common.UserInput;
using HyperToken.Node.CommandLine;
using HyperToken.Node.Reporting;

namespace HyperToken.Node.Health;

/// <summary>The verb <c>health</c>: a container health check. The image contains no other HTTP client.</summary>
internal static class HealthCommand
{
    private const string Help = $"""
        The command requests /health. The peer or relay does not need --admin for this.

        Exit code:
          0  the peer or relay is running
          1  it is not running, or is still starting; one line on standard error says why
          2  wrong usage; one line on standard error says what is wrong and how to fix it

        Examples:
          hypertoken health 127.0.0.1:3000
          {EndpointOption.ListenVariable}=0.0.0.0:3000 hypertoken health

        """;

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);

    public static Command Create()
    {
        var address = new Argument<string?>("ADDRESS:PORT")
        {
            Description = $"The --listen address of the peer or relay [default: the environment variable {EndpointOption.ListenVariable}]",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var command = new Command("health", "Checks whether a peer or relay is running. Use it as a container health check.");
        command.Arguments.Add(address);
        command.SetAction((parsed, stop) =>
            RunAsync(Read(parsed.GetValue(address)), parsed.InvocationConfiguration.Output, parsed.InvocationConfiguration.Error, stop));
        command.Options.Add(new HelpOption { Action = new VerbHelp(Help) });
        return command;
    }

    private static IPEndPoint Read(string? given)
    {
        var text = given ?? Environment.GetEnvironmentVariable(EndpointOption.ListenVariable);
        if (string.IsNullOrEmpty(text))
            throw new UsageException("health needs the ADDRESS:PORT where the peer or relay listens, as in 127.0.0.1:3000.");
        if (Endpoints.TryParse(text) is not { } listener)
            throw new UsageException(
                $"{(given is null ? EndpointOption.ListenVariable : "ADDRESS:PORT")} is '{text}'; allowed: "
                + "an IP address and a port, as in 127.0.0.1:3000.");

        // A peer that listens at all addresses listens at loopback, too.
        return listener.Address.Equals(IPAddress.Any) ? new IPEndPoint(IPAddress.Loopback, listener.Port)
            : listener.Address.Equals(IPAddress.IPv6Any) ? new IPEndPoint(IPAddress.IPv6Loopback, listener.Port)
            : listener;
    }

    private static async Task<int> RunAsync(IPEndPoint listener, TextWriter output, TextWriter error, CancellationToken stop)
    {
        using var http = new HttpClient(new SocketsHttpHandler
        {
            UseProxy = false,
            AllowAutoRedirect = false,

            // Accept any certificate: it names the public host, not this address. Neither request nor response is sensitive.
            SslOptions = { RemoteCertificateValidationCallback = (_, _, _, _) => true },
        })
        { Timeout = RequestTimeout };
        try
        {
            using var response = await GetHealthAsync(http, listener, stop);
            var body = Printable.Of((await response.Content.ReadAsStringAsync(stop)).Trim());
            await (response.IsSuccessStatusCode ? output : error).WriteLineAsync(
                response.IsSuccessStatusCode ? body : $"hypertoken: {body}");
            return response.IsSuccessStatusCode ? ExitCode.Success : ExitCode.Failure;
        }
        catch (Exception failed)
            when (failed is HttpRequestException || (failed is OperationCanceledException && !stop.IsCancellationRequested))
        {
            var reason = failed is HttpRequestException
                ? failed.GetBaseException().Message.TrimEnd('.')
                : $"no answer within {RequestTimeout.TotalSeconds:0} s";
            await error.WriteLineAsync($"hypertoken: no peer or relay answers at {listener}: {reason}.");
            return ExitCode.Failure;
        }
    }

    /// <summary>Tries HTTP first, then HTTPS: the image's health check does not know whether the relay has a certificate.</summary>
    private static async Task<HttpResponseMessage> GetHealthAsync(HttpClient http, IPEndPoint listener, CancellationToken stop)
    {
        try
        {
            return await http.GetAsync(new Uri($"http://{listener}/health"), stop);
        }
        catch (HttpRequestException failed)
            when (failed.GetBaseException() is not SocketException { SocketErrorCode: SocketError.ConnectionRefused })
        {
            return await http.GetAsync(new Uri($"https://{listener}/health"), stop);
        }
    }
}
