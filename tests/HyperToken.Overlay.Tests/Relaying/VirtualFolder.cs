using HyperToken.Overlay.Relaying;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Tests.Relaying;

/// <summary>A relay's folder for rooms. Listing it and each save take a second.</summary>
internal sealed class VirtualFolder : IRoomFolder
{
    private static readonly TimeSpan Delay = TimeSpan.FromSeconds(1);

    public Dictionary<string, RoomWrites> Files { get; } = [];

    public bool IsFull { get; set; }

    public bool TryRead(string code, out RoomWrites? state)
    {
        state = Files.GetValueOrDefault(code)?.Clone();
        return true;
    }

    public bool IsUnlisted(string code) => false;

    public void Attach(RelayMachine relay, VirtualNetwork network)
    {
        var archive = relay.Component.Homes.Archive;
        var listed = Files.Select(file => (file.Key, KeptState.Of(file.Value, network.Now))).ToArray();
        archive.Use(this);
        network.After(Delay, () => archive.OnListed(listed));
        Save([]);

        void Save((string Code, RoomWrites? State)[] changes)
        {
            if (!network.Polled.Contains(relay))
                return;

            foreach (var (code, state) in IsFull ? [] : changes)
            {
                if (state is null)
                    Files.Remove(code);
                else
                    Files[code] = state;
            }

            archive.EndSave(IsFull ? [.. changes.Select(change => change.Code)] : [], network.Now);
            var next = archive.BeginSave(network.Now);
            network.After(Delay, () => Save(next));
        }
    }
}
