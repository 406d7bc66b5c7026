using HyperToken.Inspection;
using HyperToken.Operations;
using HyperToken.Topics;

namespace HyperToken.Tests.Inspection;

public sealed class FailedMessageViewTests
{
    private static readonly FailedDelivery Failed = new() { Id = "ab00000000000001", PublishedAt = DateTimeOffset.UnixEpoch };

    [Theory]
    [InlineData(new byte[] { 0x47, 0xC3, 0xBC }, 3, "Gü", false)]
    [InlineData(new byte[] { 0x47, 0xC3 }, 3, "G", true)]
    [InlineData(new byte[] { 0x47, 0xC3 }, 2, null, false)]
    [InlineData(new byte[] { 0xFF, 0x47 }, 3, null, true)]
    public void Content_should_be_text_even_if_the_cut_has_split_a_character(byte[] content, int length, string? text, bool isCut)
    {
        var view = FailedMessageView.Of("billing", Failed with { Content = content, ContentLength = length });

        Assert.Equal((text, length, isCut), (view.Text, view.Bytes, view.Note is not null));
        Assert.Equal(text is null ? content : null, view.Base64);
    }

    [Fact]
    public void A_message_of_a_subscription_that_does_not_run_should_not_look_empty()
    {
        var view = FailedMessageView.Of("billing", Failed with { PublishedAt = null });

        Assert.Equal((null, null), (view.Text, view.Bytes));
        Assert.Contains("only while the subscription runs", view.Note);
    }

    [Fact]
    public void The_beginning_or_the_end_of_an_id_should_have_to_be_unique()
    {
        FailedDelivery[] all = [Failed, Failed with { Id = "ab10000000000002" }];
        var billing = SubscriptionId.Group("orders", "billing");

        Assert.Same(all[1], SubscriptionSelector.Choose(all, billing, "AB1"));
        Assert.Same(all[0], SubscriptionSelector.Choose(all, billing, "01"));
        Assert.Equal(
            "2 ids begin or end with ab; add more digits: ab00000000000001, ab10000000000002.",
            Assert.Throws<InspectionException>(() => SubscriptionSelector.Choose(all, billing, "ab")).Message);
    }
}
