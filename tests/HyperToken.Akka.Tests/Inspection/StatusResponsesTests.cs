using HyperToken.Messaging.Status;
using HyperToken.Operations;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;

namespace HyperToken.Tests.Inspection;

public sealed class StatusResponsesTests : LiveTestKit
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Only_a_finished_count_should_end_the_wait_for_responses(bool isComplete)
    {
        using var responses = new StatusResponses<string>(TestActor, new StatusQuestion(1, Share: 1), message => message.Type);
        ExpectMsg<StatusActor.AddResponseHandler>().OnAnswer(new EnvelopeBody(PeerId.Derive(1, 1), 1, 1, 0, "answer", new byte[1]));

        var waiting = responses.WaitForAsync(new ReachKnown(default, Reached: 1, isComplete), WaitTimeout);

        Assert.Equal(isComplete, waiting.IsCompleted);
    }
}
