using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast;

/// <summary>The latest reports of other peers. Each peer has one vote, so a few slow or lying ones decide nothing.</summary>
internal sealed class QueueReports
{
    public const int Voters = 11;

    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(10);

    private readonly List<(PeerId From, QueueReport Report, Instant At)> _reports = [];

    public bool AreAllIdle => _reports.TrueForAll(vote => vote.Report == default);

    public void Add(PeerId from, QueueReport report, Instant now)
    {
        _reports.RemoveAll(vote => vote.From == from);
        if (_reports.Count == Voters)
            _reports.RemoveAt(0);

        _reports.Add((from, report, now));
    }

    /// <summary>Returns the delay that a majority reaches, and the peak that more than a quarter do. Silence counts as idle.</summary>
    /// <param name="contacts">The number of peers that could report.</param>
    /// <param name="now">The current time.</param>
    public QueueReport Tally(int contacts, Instant now)
    {
        _reports.RemoveAll(vote => now - vote.At >= Lifetime);
        var voters = Math.Clamp(contacts, _reports.Count, Voters);
        return new QueueReport(
            _reports.Select(vote => vote.Report.Delay).OrderDescending().ElementAtOrDefault(voters / 2),
            _reports.Select(vote => vote.Report.Peak).OrderDescending().ElementAtOrDefault(voters / 4));
    }
}
