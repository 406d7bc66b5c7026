using HyperToken.Common.UserInput;
using HyperToken.Overlay;
using HyperToken.Overlay.Identity;
using HyperToken.Peers;
using HyperToken.Seeds;
using HyperToken.Transport.Sockets;

namespace HyperToken.Bootstrap;

/// <summary>
/// Saves the addresses of a peer's contacts, so that it finds its network after a restart even if every bootstrap peer is gone. New
/// contacts evict the oldest. A peer that loses all contacts keeps its list.
/// </summary>
internal sealed class SavedContacts
{
    private const int MaxContacts = 100;

    /// <summary>With fewer addresses than this, each new one is saved at once. A peer that has just joined may not run for long.</summary>
    private const int SaveAtOnceBelow = 10;

    private const string Heading = "Peers known last, for the next start.";
    public static readonly TimeSpan SaveInterval = TimeSpan.FromSeconds(30);

    private readonly string _path;
    private Instant _due = Instant.Zero;

    private SavedContacts(string path, IReadOnlyList<string> addresses)
    {
        _path = path;
        Addresses = addresses;
    }

    /// <summary>The addresses, the latest first.</summary>
    public IReadOnlyList<string> Addresses { get; private set; }

    /// <summary>Says which lines of the file were not used, and why; null if all were.</summary>
    public string? Warning { get; private init; }

    /// <summary>Reads the file if it exists, and creates it otherwise. Invalid lines are skipped.</summary>
    /// <exception cref="SeedException">
    /// The file cannot be read or created, or it holds something else that must not be overwritten.
    /// </exception>
    public static async Task<SavedContacts> OpenAsync(string path, CancellationToken stop)
    {
        try
        {
            if (File.Exists(path))
            {
                var list = await ReadAsync(path, stop).ConfigureAwait(false);
                return !list.HasUnrelatedContent
                    ? new SavedContacts(path, list.Addresses) { Warning = list.Warning }
                    : throw new SeedException($"The file {path} holds something other than contacts, which would be lost.");
            }

            // A file that cannot be written should fail at the start, and not when the first peer was found.
            await AddressFile.WriteAsync(path, Heading, []).ConfigureAwait(false);
            return new SavedContacts(path, []);
        }
        catch (DirectoryNotFoundException missing)
        {
            throw new SeedException($"The file of contacts {path} cannot be used: its folder does not exist.", missing);
        }
        catch (Exception unusable) when (unusable is IOException or UnauthorizedAccessException)
        {
            throw new SeedException($"The file of contacts {path} cannot be used: {unusable.Message}", unusable);
        }
    }

    /// <summary>
    /// Saves the peers that a peer knows now if they have changed. From <c>SaveAtOnceBelow</c> addresses on, or after a failure, this
    /// happens at most every half minute.
    /// </summary>
    /// <exception cref="SeedException">The file cannot be written.</exception>
    public async Task SaveAsync(PeerReport report, Instant now)
    {
        if (now < _due)
            return;

        var addresses = AddressesIn(report).Concat(Addresses).Distinct().Take(MaxContacts).ToArray();
        if (addresses.Order().SequenceEqual(Addresses.Order()))
            return;

        try
        {
            await AddressFile.WriteAsync(_path, Heading, addresses).ConfigureAwait(false);
            Addresses = addresses;
            _due = addresses.Length < SaveAtOnceBelow ? now : now + SaveInterval;
        }
        catch (Exception unusable) when (unusable is IOException or UnauthorizedAccessException)
        {
            _due = now + SaveInterval;
            throw new SeedException($"The contacts cannot be saved in {_path}: {unusable.Message}", unusable);
        }
    }

    /// <summary>The peer writes this file itself, so damage to it must not prevent the next start.</summary>
    private static async Task<AddressList> ReadAsync(string path, CancellationToken stop)
    {
        try
        {
            return await AddressFile.ReadAsync(path, stop).ConfigureAwait(false);
        }
        catch (InputFileException wrong)
        {
            var hasHeading = InputFile.ReadBytes(path) is [(byte)'#', ..];
            return new AddressList([], $"{path} is not used, and will be replaced: {wrong.Message}") { HasUnrelatedContent = !hasHeading };
        }
    }

    /// <summary>Lists linked peers first, because they are most likely to be alive.</summary>
    private static IEnumerable<string> AddressesIn(PeerReport report) =>
        report.Links.Concat(report.Table.Closest(report.Self.Id, MaxContacts))
            .Where(contact => contact.Mode == ContactMode.Server && UrlDialler.CanDial(contact.Address))
            .Select(contact => contact.Address);
}
