using System.Text.Json;
using HyperToken.Node.Streams;
using Spectre.Console;

namespace HyperToken.Node.Inspect;

/// <summary>
/// One run of <c>inspect</c>, or of another verb that calls an admin endpoint: asks, shows the response, and repeats that with
/// <c>--watch</c>.
/// </summary>
internal sealed class AdminRequestRun
{
    private readonly AdminRequestSettings _settings;
    private readonly TextWriter _output;
    private readonly TextWriter _error;
    private readonly bool _clearsScreen;

    public AdminRequestRun(AdminRequestSettings settings, TextWriter output, TextWriter error)
    {
        _settings = settings;
        _output = output;
        _error = error;
        _clearsScreen = !settings.Json && Terminal.Shows(output) && AnsiConsole.Profile.Capabilities.Ansi;
    }

    /// <summary>Runs until the response is shown, or with <c>--watch</c> until <paramref name="stop"/>.</summary>
    /// <returns>An <see cref="ExitCode"/>.</returns>
    public async Task<int> RunAsync(CancellationToken stop)
    {
        using var client = new AdminHttpClient(_settings);
        try
        {
            var response = await client.AskAsync(stop);
            Show(response);
            while (_settings.WatchInterval is { } interval)
            {
                await Task.Delay(interval, stop);
                response = await client.AskAsync(stop);
                if (_clearsScreen)
                    AnsiConsole.Clear();
                else if (!_settings.Json)
                    _output.WriteLine();

                Show(response);
            }

            return ExitCode.Success;
        }
        catch (AdminRequestException failed)
        {
            _error.WriteLine($"hypertoken: {failed.Message.ReplaceLineEndings(" ")}");
            return ExitCode.Failure;
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return _settings.WatchInterval is null ? ExitCode.Interrupted : ExitCode.Success;
        }
    }

    private void Show(JsonElement response)
    {
        if (_settings.Json)
            _output.WriteLine(JsonSerializer.Serialize(response));
        else
            WriteLines(_settings.FormatResponse(response));

        _output.Flush();
    }

    private void WriteLines(IEnumerable<string> lines)
    {
        foreach (var line in lines)
            _output.WriteLine(line);
    }
}
