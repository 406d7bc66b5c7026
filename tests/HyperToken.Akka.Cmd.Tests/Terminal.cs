using System.Text.RegularExpressions;
using Akka.Actor;
using Akka.Configuration;
using HyperToken.Overlay.Identity;
using Petabridge.Cmd;
using Petabridge.Cmd.Host;

namespace HyperToken.Commands.Tests;

/// <summary>A client of pbm, and the actor system that it inspects.</summary>
internal sealed partial class Terminal : IAsyncDisposable
{
    private readonly ActorSystem _system;
    private readonly CommandPaletteHandler _palette = new HyperTokenCommands();
    private readonly IActorRef _handler;

    public Terminal(string hocon = "")
    {
        _system = ActorSystem.Create("shop", ConfigurationFactory.ParseString($$"""
            akka { loglevel = OFF, stdout-loglevel = OFF }
            petabridge.cmd.host = 127.0.0.1
            {{LongTimeouts.Queries}}
            {{hocon}}
            """));
        PetabridgeCmd.Get(_system).RegisterCommandPalette(_palette);
        _handler = _system.ActorOf(_palette.HandlerProps);
    }

    /// <summary>Starts peers that know each other. The id of each begins with its number.</summary>
    public async Task<HyperTokenPeer[]> StartPeersAsync(int count)
    {
        var peers = new List<HyperTokenPeer>();
        while (peers.Count < count)
        {
            Assert.True(PeerId.TryParse(IdOf(peers.Count), out var id));
            peers.Add(await _system.HyperToken().StartPeerAsync(new PeerOptions { Id = id, RandomSeed = (ulong)peers.Count }));
            await peers[^1].JoinAsync(peers.Count == 1 ? [] : [peers[0].Contact]);
        }

        return [.. peers];
    }

    /// <summary>The id of a peer of this system, by its number from 0.</summary>
    public static string IdOf(int peer) => $"{peer:x2}{new string('a', 62)}";

    /// <summary>Types a line that should work, and returns what pbm prints.</summary>
    public async Task<string> TypeAsync(string line)
    {
        var answer = await AskAsync(line);
        Assert.False(answer is ErroredCommandResponse, answer.Message);
        return answer.Message;
    }

    /// <summary>Types a line that should not work, and returns the error.</summary>
    public async Task<string> FailAsync(string line)
    {
        var answer = await AskAsync(line);
        Assert.True(answer is ErroredCommandResponse, $"'{line}' worked:\n{answer.Message}");
        return answer.Message;
    }

    public async ValueTask DisposeAsync() => await _system.Terminate();

    /// <summary>Reads the line as a shell does: palette, command, then switches, each with its value.</summary>
    private async Task<CommandResponse> AskAsync(string line)
    {
        string[] words = [.. Word().Matches(line).Select(word => word.Value.Trim('"'))];
        Assert.Equal(_palette.Palette.Name, words[0]);
        var command = Assert.Single(_palette.Palette.Commands, command => command.Name == words[1]);
        Tuple<string, string>[] arguments = [.. words.Skip(2).Chunk(2).Select(pair => Tuple.Create(pair[0], pair[1]))];
        Assert.All(arguments, typed => Assert.Contains(command.Arguments, argument => argument.Switches.Contains(typed.Item1)));

        var answer = await _handler.Ask<CommandResponse>(new Command(command.Name, arguments), TimeSpan.FromSeconds(60));
        Assert.True(answer.Final, "pbm would wait for more.");
        return answer;
    }

    [GeneratedRegex("\"[^\"]*\"|[^ ]+")]
    private static partial Regex Word();
}
