using System.Globalization;
using System.Text;
using Akka.Event;
using HyperToken.Rooms.Relaying;
using HyperToken.Storage;

namespace HyperToken.Relay.Rooms;

/// <summary>
/// Remembers over how many relays the rooms are spread, so that a restarted relay does not take its folder for all rooms.
/// </summary>
internal sealed class RelayCountFile(string folder, UnmetRelays relays, ILoggingAdapter log)
{
    private readonly string _path = Path.Combine(folder, "relay-count.txt");

    private int? _saved;
    private Task _saving = Task.CompletedTask;

    public void Load() => Try(() =>
    {
        if (!File.Exists(_path))
            return;

        _saved = ushort.Parse(File.ReadAllText(_path), CultureInfo.InvariantCulture);
        relays.Expect(_saved.Value);
    });

    /// <summary>Saves in the background, because the disk may hang.</summary>
    public void SaveSoon()
    {
        var count = relays.Spread;
        if (count == _saved || !relays.IsSpreadKnown || !_saving.IsCompleted)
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
