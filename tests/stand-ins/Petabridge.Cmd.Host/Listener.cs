using System.Net;
using System.Net.Sockets;
using Akka.Actor;

namespace Petabridge.Cmd.Host;

/// <summary>
/// Answers the stand-in for <c>pbm</c>, which sends one line of words with tabs between them. The real pbm has another protocol.
/// </summary>
[Obsolete("This warning shows that a warning from the types of Petabridge.Cmd fails neither the package's build nor the program's.")]
public sealed partial class PetabridgeCmd
{
    partial void Listen()
    {
        var listener = new TcpListener(IPAddress.Parse(Host!), Sys.Settings.Config.GetInt("petabridge.cmd.port"));
        listener.Start();
        _ = AcceptAsync(listener);
    }

    private async Task AcceptAsync(TcpListener listener)
    {
        while (true)
            _ = ServeAsync(await listener.AcceptSocketAsync());
    }

    private async Task ServeAsync(Socket client)
    {
        await using var stream = new NetworkStream(client, ownsSocket: true);
        using var reader = new StreamReader(stream);
        await using var writer = new StreamWriter(stream);
        if (await reader.ReadLineAsync() is { } line)
            await writer.WriteLineAsync(await AnswerAsync(line.Split('\t')));
    }

    private async Task<string> AnswerAsync(string[] words)
    {
        if (words is not [var palette, var name, .. var arguments]
            || Palettes.Find(known => known.Palette.Name == palette && known.Palette.Commands.Any(command => command.Name == name))
                is not { } handler)
            return "There is no such command.";

        var actor = Sys.ActorOf(handler.HandlerProps);
        var answer = await actor.Ask<CommandResponse>(
            new Command(name, [.. arguments.Chunk(2).Select(pair => Tuple.Create(pair[0], pair[1]))]));
        actor.Tell(PoisonPill.Instance);
        return answer.Message;
    }
}
