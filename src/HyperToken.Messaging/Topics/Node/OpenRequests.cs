using HyperToken.Messaging.Wiring;

namespace HyperToken.Messaging.Topics;

/// <summary>The requests of the application that wait for other nodes, or for the members of a group.</summary>
internal sealed class OpenRequests(TopicContext context, TopicRouter router, ITopicOutput output)
{
    private readonly List<Request> _open = [];

    private enum Step
    {
        /// <summary>A new member waits until its group has begun.</summary>
        AwaitGroup,

        /// <summary>A listing waits until the router has the registrations of the other nodes.</summary>
        AwaitListeners,

        /// <summary>
        /// The request waits until this node and the responsive nodes know each other's registrations. This follows either step above, and
        /// is the only step for a new subscriber outside a group.
        /// </summary>
        AwaitSync,

        /// <summary>A member that leaves may still confirm its messages. Afterwards other members get them.</summary>
        Drain,
    }

    public void OnSubscriberAdded(AddSubscriber added)
    {
        if (added.Caller != HostHandle.None)
            Begin(new Request(added, added.Registration)
            {
                Step = added.Registration.Kind == RegistrationKind.Member ? Step.AwaitGroup : Step.AwaitSync,
            });
    }

    public void OnMemberRemoved(RemoveSubscriber request, Registration member) =>
        Begin(new Request(request, member) { Step = Step.Drain, Deadline = context.Now + context.LogSettings.DrainTimeout });

    public void OnListListeners(ListListeners listing) => Begin(new Request(listing, Registration: default) { Step = Step.AwaitListeners });

    public void Advance()
    {
        if (_open.Count > 0)
            _open.RemoveAll(TryFinish);
    }

    private void Begin(Request request)
    {
        if (!TryFinish(request))
            _open.Add(request);
    }

    private bool TryFinish(Request request)
    {
        var to = request.Registration;
        switch (request.Step)
        {
            case Step.AwaitGroup when router.IsReady && router.Groups.Find(to.Name, to.Label)?.IsStartPending != true:
            case Step.AwaitListeners when router.CanRoute:
                request.Step = Step.AwaitSync;
                return TryFinish(request);
            case Step.AwaitSync when router.IsSynced(request.Sync ??= router.BeginSync()):
                context.Answer(request.Original.Caller, request.Original is ListListeners listing ? Listeners(listing.Topic) : null);
                return true;
            case Step.Drain when !router.Members.OpenTasks.Any(task => task.Member == to) || context.IsDueElseSchedule(request.Deadline):
                router.Members.OnMemberStopped(to);
                output.CloseMember(((RemoveSubscriber)request.Original).Subscriber);
                context.Answer(request.Original.Caller);
                return true;
            default:
                return false;
        }
    }

    private ListenerInfo[] Listeners(string? topic) =>
        ListenerInfo.Summarize(topic is null ? router.Registry.All : router.Registry.SubscribersOf(topic));

    private sealed record Request(TopicRequest Original, Registration Registration)
    {
        public required Step Step { get; set; }

        public Instant Deadline { get; init; }

        public ulong? Sync { get; set; }
    }
}
