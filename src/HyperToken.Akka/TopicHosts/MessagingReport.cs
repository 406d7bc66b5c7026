using HyperToken.Messaging.Status;
using HyperToken.Peers;

namespace HyperToken.TopicHosts;

/// <summary>The section of a <see cref="PeerReport"/> for the log and the topics.</summary>
/// <param name="Log">The state of the log, as its actor last reported it.</param>
/// <param name="Topics">The counters of the topics.</param>
internal sealed record MessagingReport(LogReport Log, TopicReport Topics);

/// <summary>Reads the <see cref="MessagingReport"/> of a peer.</summary>
internal static class MessagingReports
{
    extension(PeerReport report)
    {
        public LogReport Log => report.Sections.OfType<MessagingReport>().FirstOrDefault()?.Log ?? LogReport.Idle;

        public TopicReport Topics => report.Sections.OfType<MessagingReport>().FirstOrDefault()?.Topics ?? TopicReport.Idle;
    }
}
