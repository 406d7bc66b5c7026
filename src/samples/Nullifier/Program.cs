using HyperToken.Overlay.Identity;
using Nullifier;

await using var islands = new Islands();
await islands.ConnectAsync();
string[] names = ["north 1", "north 2", "south 1", "south 2"];
Shop[] shops = [.. names.Zip(islands.Peers, (name, peer) => new Shop(name, peer, networkSize: names.Length))];
await Task.WhenAll(shops.Select(shop => shop.OpenAsync()));
using var alice = KeyPair.Generate();

Console.WriteLine($"Four shops on two islands take coins. Alice, {alice.Id.ShortId}, spends one twice:");
var first = new Coin();
await shops[0].SellAsync(first, alice);
await shops[2].SellAsync(first, alice);
await WaitUntilAllShopsAreNotifiedAsync();

Console.WriteLine("The cable between the islands breaks. Alice does it again:");
await islands.BreakCableAsync();
var second = new Coin();
await shops[0].SellAsync(second, alice);
await shops[2].SellAsync(second, alice);

Console.WriteLine("Neither shop has reached a majority of the peers. The cable is mended:");
await islands.RepairCableAsync();
return await WaitUntilAllShopsAreNotifiedAsync() ? 0 : 1;

// Returns false on time-out.
async Task<bool> WaitUntilAllShopsAreNotifiedAsync() =>
    (await Task.WhenAll(shops.Select(shop => shop.WaitForNotificationAsync()))).All(isNotified => isNotified);
