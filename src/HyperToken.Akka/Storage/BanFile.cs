using System.Globalization;
using System.Text;
using HyperToken.Configuration;
using HyperToken.Overlay.Broadcast.Validation;
using HyperToken.Overlay.Identity;

namespace HyperToken.Storage;

/// <summary>
/// A text file with a peer's bans: an id and the date of its end on each line, and a last line that shows that nothing is missing. It is
/// created at the first ban.
/// </summary>
/// <param name="path">The file.</param>
/// <param name="isNamed">Whether the settings name it, so that a missing folder is a mistake.</param>
internal sealed class BanFile(string path, bool isNamed)
{
    /// <summary>The value of the setting for a peer that may forget its bans.</summary>
    public const string Off = "off";

    private const string Heading = "# Banned peers, each with the end of its ban.";
    private const string LastLine = "end";
    private const string DateFormat = "yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK";
    private const int MaxBytes = 4 << 20;

    /// <summary>Several peers of a process may have the same file, and must not undo each other's changes.</summary>
    private static readonly Lock Changing = new();

    /// <summary>Returns the file that the settings name, or one beside another file of the peer; null if there is none.</summary>
    public static BanFile? Of(HyperTokenSettings settings, KeyPair? keys) => settings.BansFile switch
    {
        Off => null,
        { } named => new BanFile(Path.GetFullPath(named), isNamed: true),
        null when (KeyFile.PathOf(keys) ?? settings.Log.Path ?? settings.ClaimsFile) is { } other =>
            new BanFile(Path.GetFullPath($"{other}.bans"), isNamed: false),
        null => null,
    };

    /// <summary>Returns the end of each ban, also of those that are over.</summary>
    /// <exception cref="BanFileException">The file is damaged, or cannot be read.</exception>
    public Dictionary<PeerId, DateTimeOffset> Read()
    {
        try
        {
            using var reader = new StreamReader(path);
            return reader.BaseStream is { CanSeek: true, Length: <= MaxBytes }
                ? Parse(reader.ReadToEnd())
                : throw Damaged("it is no file of bans");
        }
        // The folder of a log file may not exist yet.
        catch (Exception missing) when (missing is FileNotFoundException || (missing is DirectoryNotFoundException && !isNamed))
        {
            return [];
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new BanFileException($"The file of bans {path} cannot be read: {failure.Message}", failure);
        }
    }

    /// <summary>Sets the ends of some bans, and removes those without one.</summary>
    /// <exception cref="BanFileException">The file is damaged, or cannot be written.</exception>
    public void Change(IEnumerable<(PeerId Peer, DateTimeOffset? End)> changes)
    {
        lock (Changing)
        {
            var bans = Read();
            foreach (var (peer, end) in changes)
            {
                if (end is { } date)
                    bans[peer] = date;
                else
                    bans.Remove(peer);
            }

            // A ban that seems to be over stays until its place is needed, because the computer's clock may be wrong.
            Write(bans.OrderBy(ban => ban.Value).TakeLast(BanList.MaxBans));
        }
    }

    private static bool TryParseDate(string text, out DateTimeOffset date) =>
        DateTimeOffset.TryParseExact(text, DateFormat, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out date);

    private void Write(IEnumerable<KeyValuePair<PeerId, DateTimeOffset>> bans)
    {
        var lines = bans.Select(ban => $"{ban.Key} {ban.Value.UtcDateTime.ToString(DateFormat, CultureInfo.InvariantCulture)}");
        try
        {
            AtomicFile.Write(path, Encoding.ASCII.GetBytes(string.Join('\n', [Heading, .. lines, LastLine, ""])), isPrivate: true);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new BanFileException($"The file of bans {path} cannot be written: {failure.Message}", failure);
        }
    }

    private Dictionary<PeerId, DateTimeOffset> Parse(string text)
    {
        if (text.TrimEnd().Split('\n', StringSplitOptions.TrimEntries) is not [.. var lines, LastLine])
            throw Damaged($"its last line is not '{LastLine}'");

        var bans = new Dictionary<PeerId, DateTimeOffset>();
        foreach (var (index, line) in lines.Index().Where(line => line.Item is not ("" or ['#', ..])))
        {
            if (line.Split(' ') is not [var id, var date] || !PeerId.TryParse(id, out var peer) || !TryParseDate(date, out var end))
                throw Damaged($"line {index + 1} is not an id and a date");

            bans[peer] = end;
        }

        return bans.Count <= BanList.MaxBans ? bans : throw Damaged($"it has more than {BanList.MaxBans} bans");
    }

    private BanFileException Damaged(string why) =>
        new($"The file of bans {path} is damaged: {why}. Mend or restore it, or delete it to go on without its bans.");
}
