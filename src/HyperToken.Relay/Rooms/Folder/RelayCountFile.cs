using System.Globalization;
using System.Text;
using Akka.Event;
using HyperToken.Overlay;
using HyperToken.Overlay.Relaying;
using HyperToken.Storage;

namespace HyperToken.Relay.Rooms;

/// <summary>
/// Remembers over how many relays the rooms are spread, so that a restarted relay does not take its folder for all rooms.
/// </summary>
internal sealed class RelayCountFile(string folder, RoomPlacement placement, ILoggingAdapter log)
{
    private readonly string _path = Path.Combine(folder, "relay-count.txt");

    /// <summary>With this many relays, each has all rooms, and needs no file.</summary>
    private int _saved = RoomPlacement.HomeCount;
    private Task _saving = Task.CompletedTask;

    public void Load(Instant now) => Try(() =>
    {
        if (File.Exists(_path))
            placement.Expect(_saved = ushort.Parse(File.ReadAllText(_path), CultureInfo.InvariantCulture), now);
    });

    /// <summary>Saves in the background, because the disk may hang.</summary>
    public void SaveSoon()
    {
        var count = Math.Max(placement.Spread, RoomPlacement.HomeCount);
        if (count == _saved || !_saving.IsCompleted)
            return;

        _saved = count;
        _saving = Task.Run(() => Try(() => AtomicFile.Write(_path, Encoding.UTF8.GetBytes($"{count}\n"))));
    }

    private void Try(Action use)
    {
        try
        {
            use();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or FormatException or OverflowException)
        {
            log.Warning("{File} cannot be used, so this relay may serve rooms before the others are back: {Cause}", _path, failure.Message);
        }
    }
}
