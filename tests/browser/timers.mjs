/**
 * Stops the clock and the timers of pages for the length of a test. Returns a function that moves them forward, in milliseconds.
 * Node's own mock timers would not do: they cannot clear a real timer, such as one of a page that was opened earlier.
 */
export function mockTimers(test) {
    const timers = new Set();
    let now = Date.now();
    test.mock.method(Date, 'now', () => now);
    for (const kind of ['Timeout', 'Interval']) {
        const { [`set${kind}`]: set, [`clear${kind}`]: clear } = globalThis;
        test.after(() => Object.assign(globalThis, { [`set${kind}`]: set, [`clear${kind}`]: clear }));
        globalThis[`clear${kind}`] = timer => timers.delete(timer) || clear(timer);
        globalThis[`set${kind}`] = (action, delay = 0) => {
            const timer = { action, at: now + delay, period: kind === 'Interval' && delay };
            timers.add(timer);
            return timer;
        };
    }

    return milliseconds => {
        now += milliseconds;
        for (const timer of [...timers].filter(({ at }) => at <= now)) {
            if (!timers.has(timer))
                continue;

            if (timer.period)
                timer.at += timer.period;
            else
                timers.delete(timer);

            timer.action();
        }
    };
}
