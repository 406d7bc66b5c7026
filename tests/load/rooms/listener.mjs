import { now } from './clock.mjs';
import { addDelay, noDelays } from './delays.mjs';

/** What all members in this process have heard. A delivery that is repeated counts only as that. */
export const tally = { delivered: 0, twice: 0, outOfOrder: 0, missed: 0, errors: 0, left: 0 };
export const delays = noDelays();

/** Checks that one member gets the numbered broadcasts of each sender once and in order. */
export class Listener {
    #index;
    #last;
    #skipped = null;

    constructor(index, senders) {
        this.#index = index;
        this.#last = new Int32Array(senders);
    }

    hear({ sender, number, at }) {
        const last = this.#last[sender];
        if (sender === this.#index || number <= last && !this.#skipped?.delete(`${sender} ${number}`)) {
            tally.twice++;
            return;
        }

        for (let skipped = last + 1; skipped < number; skipped++)
            (this.#skipped ??= new Set()).add(`${sender} ${skipped}`);

        if (number < last)
            tally.outOfOrder++;
        else
            this.#last[sender] = number;

        tally.delivered++;
        addDelay(delays, now() - at);
    }
}
