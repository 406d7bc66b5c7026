namespace HyperToken.Rooms.Relaying;

/// <summary>
/// Chooses the forwarders of one <see cref="ForwardingTree"/> by their score, and gives each page a parent. A forwarder stays while it does
/// its job, because each change costs new connections, and the relay's bandwidth until they are open.
/// </summary>
internal sealed class TreePlanner(IReadOnlyCollection<TreePage> pages, ForwardingContext context)
{
    /// <summary>A forwarder uploads each broadcast at most this many times.</summary>
    private const int FanOut = 6;

    private const int PagesPerBranch = 1 + FanOut;
    private const int PagesPerRoot = 1 + (FanOut * PagesPerBranch);

    public void Plan(Instant now)
    {
        foreach (var page in pages.Where(page => page.Tier != PageTier.Leaf && !page.MayForward(now)))
            Demote(page);

        // A root and its branches take 1 + FanOut willing pages (as many as PagesPerBranch), which also limits the number of roots.
        // Subtracting one page ensures that the last root has a branch: without one it would save nothing.
        var willing = pages.Where(page => page.MayForward(now)).ToArray();
        var roots = Math.Min(DivideUp(pages.Count, PagesPerRoot), DivideUp(willing.Length - 1, PagesPerBranch));
        var candidates = new Queue<TreePage>(willing.Where(page => page.Tier == PageTier.Leaf).OrderByDescending(page => page.Score(now)));
        FillTier(PageTier.Root, roots, candidates);
        FillTier(PageTier.Branch, DivideUp(pages.Count - roots, PagesPerBranch), candidates);
        Connect(PageTier.Root, PageTier.Branch, now);
        Connect(PageTier.Branch, PageTier.Leaf, now);
    }

    /// <summary>Ends all links of a page.</summary>
    public static void Detach(TreePage page)
    {
        page.Uplink?.End();
        while (page.Downlinks is [.., var last])
            last.End();
    }

    private static int DivideUp(int count, int size) => (count + size - 1) / size;

    private static void Move(TreePage page, PageTier tier)
    {
        Detach(page);
        page.Tier = tier;
    }

    private void Demote(TreePage page)
    {
        context.Counters.ForwardersReplaced++;
        Move(page, PageTier.Leaf);
    }

    private void FillTier(PageTier tier, int wanted, Queue<TreePage> candidates)
    {
        // Tolerate up to twice the forwarders needed, so that the tree is not rebuilt whenever the room's size fluctuates.
        var present = pages.Where(page => page.Tier == tier).OrderByDescending(page => page.Downlinks.Count).ToArray();
        foreach (var page in present.Skip(2 * wanted))
            Move(page, PageTier.Leaf);
        for (var count = present.Length; count < wanted && candidates.TryDequeue(out var best); count++)
            Move(best, tier);

        foreach (var slow in present.Where(page => page.Tier == tier && page.Bandwidth < TreePage.ScoreThresholds.MinBandwidth))
        {
            if (!candidates.TryPeek(out var best) || best.Bandwidth <= 2 * slow.Bandwidth)
                continue;

            Demote(slow);
            Move(candidates.Dequeue(), tier);
        }
    }

    /// <summary>
    /// Gives each page without a parent the forwarder with the fewest children, and if possible not the one that has just failed it.
    /// </summary>
    private void Connect(PageTier upper, PageTier lower, Instant now)
    {
        var parents = new PriorityQueue<TreePage, int>(
            pages.Where(page => page.Tier == upper && page.Downlinks.Count < FanOut).Select(page => (page, page.Downlinks.Count)));
        foreach (var child in pages.Where(page => page.Tier == lower && page.Uplink is null && page.RetryAt <= now))
        {
            if (!parents.TryDequeue(out var parent, out var children))
                return;
            if (parent.Client.Id == child.LastFailedParentId && parents.Count > 0)
                parent = parents.DequeueEnqueue(parent, children);

            PageLink.Begin(context, parent, child, now);
            if (parent.Downlinks.Count < FanOut)
                parents.Enqueue(parent, parent.Downlinks.Count);
        }
    }
}
