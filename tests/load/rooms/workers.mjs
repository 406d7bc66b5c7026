import { fork } from 'node:child_process';
import { once } from 'node:events';

/** Adds numbers, or arrays and objects of them. */
function add(one, other) {
    if (typeof one === 'number')
        return one + other;

    return Array.isArray(one)
        ? one.map((value, i) => value + other[i])
        : Object.fromEntries(Object.entries(one).map(([key, value]) => [key, value + other[key]]));
}

/** Processes that run worker.mjs. */
export class Workers {
    #children;
    #questions = new Map();
    #lastId = 0;

    constructor(count) {
        this.#children = Array.from({ length: count }, () => {
            const child = fork(new URL('worker.mjs', import.meta.url));
            child.on('message', ({ id, result, error }) => this.#settle(id, result, error));
            child.on('exit', (code, signal) => {
                for (const id of this.#questions.keys())
                    this.#settle(id, null, `a worker has ended with ${signal ?? `exit code ${code}`}`);
            });
            return child;
        });
    }

    /** Returns the answer of each. The argument may be a function of the worker's number. */
    ask(command, argument) {
        return Promise.all(this.#children.map((child, number) => new Promise((resolve, reject) => {
            const id = ++this.#lastId;
            this.#questions.set(id, { resolve, reject });
            const message = { id, command, argument: typeof argument === 'function' ? argument(number) : argument };
            child.send(message, error => error && this.#settle(id, null, `a worker is gone: ${error.message}`));
        })));
    }

    async sum(command, argument) { return (await this.ask(command, argument)).reduce(add); }

    async stop() {
        await Promise.all(this.#children.map(child => child.kill('SIGKILL') && once(child, 'exit')));
    }

    #settle(id, result, error) {
        const question = this.#questions.get(id);
        this.#questions.delete(id);
        if (error === undefined)
            question?.resolve(result);
        else
            question?.reject(new Error(error));
    }
}
