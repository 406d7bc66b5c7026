using HyperToken;

namespace Shop;

/// <summary>Handles the message that the outbox holds back for a while after each order. After a crash it may remind twice.</summary>
internal sealed class Reminders(IConfiguration settings) : ITopicHandler<Order>
{
    public const string Topic = "reminders";

    public Task HandleAsync(Confirmable<Order> message, CancellationToken cancellationToken) =>
        Console.Out.WriteLineAsync($"{settings["name"]} reminds {message.Message.Customer} to pay for {message.Message.Article}");
}
