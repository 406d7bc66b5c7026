using HyperToken.Overlay.Relaying;
using HyperToken.Rooms.Clients;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// Holds back the echo by which a page learns that its writes are saved, until a folder has its room. Where no folder can have it, the
/// page is told so instead, unless the operator has chosen memory. An echo whose save fails is dropped, and the page sends another.
/// </summary>
internal sealed class SaveEchoes(
    RoomSettings settings, RoomList rooms, RoomArchive archive, RoomPlacement placement, RoomHandOver handOver)
{
    public const string Remedy = "Set hypertoken.relay.room.folder (--room-folder FOLDER), or accept that with "
        + "hypertoken.relay.room.in-memory = on (--rooms-in-memory).";

    public const string NoFolder = $"No relay has a folder for this room, so a restart of the relays loses its kept state. {Remedy}";

    /// <summary>Whether a member was told that <see cref="NoFolder"/> has its room. The host warns, and resets this.</summary>
    public bool HasLackedFolder { get; set; }

    /// <summary>Tells a member that has asked to keep its room's state if no folder will have it.</summary>
    public void OnEntered(RelayClient client)
    {
        if (client.Member!.KeepMs == 0 || settings.InMemory || archive.HasFolder || HasHomeWithFolder(client.Room!))
            return;

        HasLackedFolder = true;
        client.Send(ServerNotices.Error(NoFolder), Urgency.Certain);
    }

    /// <returns>False if the message is no such echo, or need not wait.</returns>
    public bool TryHandle(RelayClient client, ClientMessage message, Instant now)
    {
        if (message.TargetPeerId != client.Id || client.Member is not { } member
            || rooms.Find(client.Room!) is not { IsRetained: true } room || MemberMessage.ReadSaveEcho(message) is not { } echo)
            return false;

        if (!placement.OffersFolder && HasHomeWithFolder(room.Code))
        {
            handOver.AfterSaveAtHome(room.Code, Return);
        }
        else if (archive.HasFolder)
        {
            archive.AfterSave(room.Code, _ => Return(), now);
            if (echo.IsUrgent)
                archive.Hurry(room.Code);
        }
        else if (settings.InMemory)
        {
            return false;
        }
        else
        {
            client.Send(RoomNotices.Unsaved(echo.Number, NoFolder), Urgency.Certain);
        }

        return true;

        // A member that has entered again may have missed a refusal which came before this echo.
        void Return()
        {
            if (client.Member?.Entry == member.Entry)
                client.Send(message.From(client.Id), Urgency.Certain);
        }
    }

    private bool HasHomeWithFolder(string code) => Array.Exists(placement.HomesOf(code).Others, home => home.Profile!.HasFolder);
}
