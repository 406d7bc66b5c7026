using System.Security.Claims;
using System.Text.Json;
using ADRaffy.ENSNormalize;
using HyperToken.Relay.Channels;
using HyperToken.Relay.Rooms;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace HyperToken.Node.Relay;

/// <summary>
/// The names of a JWT's claims, and the rights that they grant. In a list of rooms, <c>*</c> matches every room and the lobby.
/// </summary>
/// <param name="User">Names the user.</param>
/// <param name="Rooms">Lists the rooms that the user may enter.</param>
/// <param name="Publish">Lists the rooms and channels in which the user may broadcast.</param>
/// <param name="Write">Lists the rooms in which the user may change the state.</param>
/// <param name="Channels">Lists the channels that the user may join. <c>*</c> matches every channel.</param>
internal sealed record JwtClaims(string User, string Rooms, string Publish, string Write, string Channels)
{
    /// <summary>The right that <see cref="Publish"/> grants in channels, whose names are not normalized.</summary>
    private const string PublishInChannels = nameof(PublishInChannels);

    /// <summary>Decides on a user from <see cref="UserOf"/>.</summary>
    public static ValueTask<RoomAccess> Authorize(RoomAccessRequest request)
    {
        bool May(string right) => request.User.HasClaim(right, "*") || request.User.FindAll(right).Any(room => request.Is(room.Value));
        return new(new RoomAccess { MayEnter = May(nameof(Rooms)), MayPublish = May(nameof(Publish)), MayWrite = May(nameof(Write)) });
    }

    /// <inheritdoc cref="Authorize(RoomAccessRequest)"/>
    public static ValueTask<ChannelAccess> Authorize(ChannelAccessRequest request)
    {
        bool May(string right) => request.User.HasClaim(right, "*") || request.User.HasClaim(right, request.Name);
        return new(!May(nameof(Channels)) ? ChannelAccess.None : May(PublishInChannels) ? ChannelAccess.Full : ChannelAccess.Read);
    }

    /// <summary>Returns the user of a valid token. A missing list grants nothing.</summary>
    public ClaimsPrincipal UserOf(JsonWebToken token)
    {
        var payload = JsonElement.Parse(Base64UrlEncoder.DecodeBytes(token.EncodedPayload));
        Claim[] claims =
        [
            .. (Find(payload, User) ?? []).Select(user => new Claim(JwtRegisteredClaimNames.Sub, user)),
            token.GetClaim(JwtRegisteredClaimNames.Exp),
            .. Grant(nameof(Rooms), Find(payload, Rooms) ?? []),
            .. Grant(nameof(Publish), Find(payload, Publish) ?? []),
            .. Grant(nameof(Write), Find(payload, Write) ?? []),
            .. (Find(payload, Channels) ?? []).Select(name => new Claim(nameof(Channels), name)),
            .. (Find(payload, Publish) ?? []).Select(name => new Claim(PublishInChannels, name)),
        ];
        return new ClaimsPrincipal(new ClaimsIdentity(claims, authenticationType: "JWT"));
    }

    /// <summary>Normalizes the names with ENSNormalize, because .NET does not normalize without ICU.</summary>
    private static IEnumerable<Claim> Grant(string right, string[] rooms) =>
        rooms.Select(room => new Claim(right, ENSNormalize.NF.NFC(room)));

    /// <summary>Returns a claim's values, or null if it is missing. A dot leads into an object, unless it is part of a name.</summary>
    private static string[]? Find(JsonElement claims, string name)
    {
        if (claims.ValueKind != JsonValueKind.Object)
            return null;
        if (claims.TryGetProperty(name, out var value))
            return value.ValueKind == JsonValueKind.Array ? [.. value.EnumerateArray().Select(item => $"{item}")] : [$"{value}"];

        for (var dot = name.IndexOf('.', StringComparison.Ordinal); dot >= 0; dot = name.IndexOf('.', dot + 1))
        {
            if (claims.TryGetProperty(name.AsSpan(0, dot), out var inner) && Find(inner, name[(dot + 1)..]) is { } values)
                return values;
        }

        return null;
    }
}
