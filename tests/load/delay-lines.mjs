// A child process of live-and-simulated.mjs. It passes connections on, with the delay of the simulator's default links.
//   node delay-lines.mjs PORT FROM=TO …
import { connect, createServer } from 'node:net';

const [shortestMs, longestMs] = [10, 100];
const port = Number(process.argv[2]);
let connections = 0;

/** Timers of the same length fire in order, so the bytes stay in order too. */
function forward(from, to, milliseconds) {
    from.on('data', bytes => setTimeout(() => to.write(bytes), milliseconds));
    from.on('close', () => setTimeout(() => to.end(), milliseconds));
    from.on('error', () => from.destroy());
}

for (const [from, to] of process.argv.slice(3).map(line => line.split('='))) {
    createServer({ noDelay: true }, near => {
        // A peer accepts only 64 links from one address.
        const far = connect({ host: to, port, localAddress: `127.71.3.${1 + connections++ % 250}`, noDelay: true });
        const milliseconds = Math.round(shortestMs + Math.random() * (longestMs - shortestMs));
        forward(near, far, milliseconds);
        forward(far, near, milliseconds);
    }).listen(port, from);
}

process.on('disconnect', () => process.exit());
