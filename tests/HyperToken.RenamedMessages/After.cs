namespace HyperToken.RenamedMessages;

/// <summary>The messages of <c>Before</c> in the next release, which has renamed and moved them all.</summary>
public static class After
{
    private const string Old = "HyperToken.Clustering.Tests.Serializers.Before";
    private const string Assembly = "HyperToken.Akka.Cluster.Tests";

    [StableName($"{Old}+Size, {Assembly}")]
    public enum Format
    {
        Small,
        Large,
    }

    [StableName($"{Old}+IEvent, {Assembly}")]
    public interface IFact;

    [StableName($"{Old}+Order, {Assembly}")]
    public sealed record Purchase(Position First, object? Any) : IFact;

    [StableName($"{Old}+Item, {Assembly}")]
    public record Position(string Article, Format Size);

    [StableName($"{Old}+Gift, {Assembly}")]
    public sealed record Present(string Article, Format Size, string For) : Position(Article, Size);

    [StableName($"{Old}+Box`1, {Assembly}")]
    public sealed record Parcel<T>(T Content) : IFact;

    [StableName($"{Old}+Refunds, {Assembly}")]
    public static class Returns
    {
        public sealed record Paid(int Amount) : IFact;
    }
}
