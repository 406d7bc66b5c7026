namespace Shop;

/// <summary>Marks the types that the shop's processes exchange, so that Hyperion serializes them.</summary>
internal interface IShopEvent;
