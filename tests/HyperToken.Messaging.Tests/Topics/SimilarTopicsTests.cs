using HyperToken.Messaging.Topics;

namespace HyperToken.Messaging.Tests.Topics;

public sealed class SimilarTopicsTests
{
    [Theory]
    [InlineData("Orders", "orders")]
    [InlineData("EU", "eu")]
    [InlineData(" orders\n", "orders")]
    [InlineData("order", "orders")]
    [InlineData("orderss", "orders")]
    [InlineData("Ordres", "orders")]
    [InlineData("ordars", "orders")]
    [InlineData("orders.canceled", "orders.cancelled")]
    [InlineData("order_created", "order-created")]
    [InlineData("ordres-17", "orders-17")]
    [InlineData("Orders.eu.17", "orders.>")]
    [InlineData("eu.prises", "*.prices")]
    public void A_slip_should_be_found(string topic, string known) => Assert.Equal(known, SimilarTopics.Find(topic, ["other", known]));

    [Theory]
    [InlineData("orders", "orders")]
    [InlineData("orders-1", "orders-2")]
    [InlineData("orders-1", "orders-12")]
    [InlineData("orders2", "orders")]
    [InlineData("orders-a", "orders-b")]
    [InlineData("shardA", "shardB")]
    [InlineData("doc.a3f9ce", "doc.a3f9de")]
    [InlineData("prices.usd", "prices.usdt")]
    [InlineData("orders.east", "orders.west")]
    [InlineData("invoices", "orders")]
    [InlineData("orders.eu", "orders.>")]
    [InlineData("orders", "orders.*")]
    [InlineData(" ", "a")]
    public void A_relative_or_a_stranger_should_not(string topic, string known) => Assert.Null(SimilarTopics.Find(topic, [known]));
}
