using Akka.Actor;
using Akka.Cluster;

namespace HyperToken.MultiNode.Service;

/// <summary>A subscriber of the service. It reports each message that it gets.</summary>
internal sealed class Reporter : ReceiveActor
{
    /// <param name="kind">Names it in its reports.</param>
    /// <param name="reports">Gets them.</param>
    /// <param name="work">The time that it needs for a message before it confirms.</param>
    public Reporter(string kind, Reports reports, TimeSpan work)
    {
        var reportsConfirmations = Context.System.Settings.Config.GetBoolean(ServiceProgram.IsObserved);
        var forgotten = $"/{Context.System.Settings.Config.GetInt(ServiceProgram.Forgets)}";
        if (Context.System.Settings.Config.GetBoolean(ServiceProgram.Postpones))
            Receive<Confirmable>(number => Begin(number).Retry(TimeSpan.FromHours(1)));
        else if (work == TimeSpan.Zero)
            Receive<Confirmable>(number => Confirm(Begin(number)));
        else
            ReceiveAsync<Confirmable>(WorkAsync);

        Receive<string>(number => reports.Write(kind, number));
        Receive<SubscriptionGap>(gap => reports.Write($"{kind}-gap", $"a gap of {gap.Count ?? (object)"?"} from {gap.Publisher}"));
        Receive<ClusterEvent.MemberDowned>(downed => reports.Write("downed", downed.Member.Address));

        async Task WorkAsync(Confirmable number)
        {
            Begin(number);
            await Task.Delay(work);
            Confirm(number);
        }

        // The line is in the pipe before the confirmation, so the spec reads it even if this process is killed.
        Confirmable Begin(Confirmable number)
        {
            // Read the clock before the mark. Otherwise a pause between the two would date an unmarked message too late.
            reports.Write(Report.Now, number.MayBeRepeated ? $"{kind}-marked" : kind, ((string)number.Message).TrimEnd());
            return number;
        }

        void Confirm(Confirmable number)
        {
            if (((string)number.Message).EndsWith(forgotten, StringComparison.Ordinal))
                return;

            number.Confirm();
            if (reportsConfirmations)
                reports.Write($"{kind}-confirmed", number.Message);
        }
    }
}
