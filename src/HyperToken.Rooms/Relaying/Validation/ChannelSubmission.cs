using HyperToken.Rooms.Clients;

namespace HyperToken.Rooms.Relaying;

/// <summary>A page's broadcast in a channel, which waits for the validator. The page's room has no part in it.</summary>
internal sealed class ChannelSubmission : Submission
{
    public ChannelSubmission(RelayClient client, ClientMessage message, ChannelRequest request)
        : base(client, message)
    {
        Request = request;
        Room = null;
        From = client.Id;
    }

    public ChannelRequest Request { get; }

    /// <summary>The first use parses the message, so the host can leave that work to the client's own thread.</summary>
    public SubmittedBroadcast Broadcast => field ??= new SubmittedBroadcast(Request.Content!.ToElement());
}
