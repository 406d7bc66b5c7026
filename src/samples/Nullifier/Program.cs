using HyperToken.Overlay.Identity;
using Nullifier;

using KeyPair mint = KeyPair.Generate(), alice = KeyPair.Generate(), eve = KeyPair.Generate();
await using var islands = new Islands();
await islands.ConnectAsync(new() { ClaimValidator = (claim, _) => new(Coin.Validate(claim, mint.PublicKey.Span)) });
string[] names = ["north 1", "north 2", "south 1", "south 2"];
Shop[] shops = [.. names.Zip(islands.Peers, (name, peer) => new Shop(name, peer))];
await Task.WhenAll(shops.Select(shop => shop.OpenAsync()));
var nextYear = DateTimeOffset.UtcNow.AddDays(365);

Console.WriteLine($"Four shops on two islands take coins. Eve copies one of Alice, {alice.Id.ShortId}, who then spends it twice:");
var first = Coin.Mint(mint, "coin 1", alice.Id, nextYear);
await shops[1].SellAsync(first, eve);
await shops[0].SellAsync(first, alice);
await shops[2].SellAsync(first, alice);
await WaitUntilAllShopsAreNotifiedAsync();

Console.WriteLine("The cable between the islands breaks. Alice does it again:");
await islands.BreakCableAsync();
var second = Coin.Mint(mint, "coin 2", alice.Id, nextYear);
await shops[0].SellAsync(second, alice);
await shops[2].SellAsync(second, alice);

Console.WriteLine("The cable is mended:");
await islands.RepairCableAsync();
return await WaitUntilAllShopsAreNotifiedAsync() ? 0 : 1;

// Returns false on time-out.
async Task<bool> WaitUntilAllShopsAreNotifiedAsync() =>
    (await Task.WhenAll(shops.Select(shop => shop.WaitForNotificationAsync()))).All(isNotified => isNotified);
