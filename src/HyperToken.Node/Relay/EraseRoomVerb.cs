using System.CommandLine;
using System.CommandLine.Help;
using HyperToken.Node.CommandLine;
using HyperToken.Node.Inspect;
using HyperToken.Relay.Rooms;

namespace HyperToken.Node.Relay;

/// <summary>The verb <c>erase-room</c>: erases a room at all relays, through the admin endpoint of one.</summary>
internal static class EraseRoomVerb
{
    private const string Help = """
        This permanently deletes the room's state, the names of its deleted keys, and its recent broadcasts.
        Members stay in the room, and their state becomes empty. A relay that is away erases the room when it returns.
        The line 'found' says whether any relay had the room: yes, no, or - if some relay cannot tell.

        Exit code:
          0  no running relay has the room in its memory or its folder any more
          1  the relay did not respond, or some relay has not confirmed the erasure; one line on standard error says why
          2  wrong usage; one line on standard error says what is wrong and how to fix it

        Examples:
          hypertoken erase-room --room GAME-2345
          hypertoken erase-room 127.0.0.1:9101 --room "notes of ann" --exact

        """;

    public static Command Create()
    {
        var requestOptions = new AdminRequestOptions();
        var url = AdminRequestOptions.Url();
        var room = new Option<string>("--room") { Description = "The room, as pages name it", HelpName = "NAME", Required = true };
        var exact = new Option<bool>("--exact") { Description = "Pages give the name as exactRoom" };
        var command = new Command(EraseRoomCommand.CommandName, "Erases a room at all relays.") { url, room, exact };
        requestOptions.AddWithoutWatchTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            var settings = requestOptions.Read(parsed, parsed.GetValue(url)!) with
            {
                Query = EraseRoomCommand.CommandName,
                Parameters = [(parsed.GetValue(exact) ? EraseRoomCommand.ExactRoom : EraseRoomCommand.Room, parsed.GetRequiredValue(room))],
                IsCommand = true,
                ActionDescription = "erase rooms",
            };
            using var signals = StopSignals.IncludingClosedOutput(cancellation);
            return await new AdminRequestRun(settings, parsed.InvocationConfiguration.Output, parsed.InvocationConfiguration.Error)
                .RunAsync(signals.Token);
        });
        command.Options.Add(new HelpOption { Action = new VerbHelp(Help) });
        return command;
    }
}
