using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Wire;

/// <summary>A probe of the <see cref="Loss.LossMeter"/>, or its answer.</summary>
/// <param name="Number">The answer repeats it.</param>
/// <param name="IsAnswer">Whether it answers a probe.</param>
/// <param name="Estimate">The share of probes that the sender takes the network to lose, or null if it does not know.</param>
/// <param name="IsLate">Whether the sender's timers have just run late, so that a late answer proves nothing.</param>
internal sealed record LossProbeFrame(uint Number, bool IsAnswer, float? Estimate, bool IsLate = false) : Frame
{
    public override FrameKind Kind => FrameKind.LossProbe;

    /// <summary>Returns null if the message is invalid.</summary>
    public static Frame? FromMessage(LossProbe message) => message.Estimate is >= 0 and <= 1
        ? new LossProbeFrame(message.Number, message.IsAnswer, message.HasEstimate ? message.Estimate : null, message.IsLate)
        : null;

    public LossProbe ToMessage()
    {
        var message = new LossProbe { Number = Number, IsAnswer = IsAnswer, IsLate = IsLate };
        if (Estimate is { } estimate)
            message.Estimate = estimate;

        return message;
    }
}
