namespace HyperToken.Clustering.Tests.Serializers;

/// <summary>The messages of a release that knows nothing of stable names.</summary>
internal static class Before
{
    public enum Size
    {
        Small,
        Large,
    }

    public interface IEvent;

    public sealed record Order(Item First, object? Any) : IEvent;

    public record Item(string Article, Size Size);

    public sealed record Gift(string Article, Size Size, string For) : Item(Article, Size);

    public sealed record Box<T>(T Content) : IEvent;

    public static class Refunds
    {
        public sealed record Paid(int Amount) : IEvent;
    }
}
