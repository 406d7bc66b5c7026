import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { describeTimes, forEachIndex, pageOpener, peakMebibytes, within } from './many.mjs';
import { print } from './print.mjs';
import { storeRoom } from './room-files.mjs';

const samples = 300;
const homes = 3;

const optionsOf = index => ({ room: `KEPT-${index}`, keepState: 86_400_000 });
const valueOf = index => createHash('shake256', { outputLength: 7500 }).update(`${index}`).digest('base64');

/** Many rooms whose state has outlived their only member. */
export async function kept(start, { rooms, written, relays: count, memory, atOnce, patience }) {
    console.log(`${rooms.toLocaleString('en')} rooms of 10 KB at ${count} relays of ${memory} MiB`);
    const folder = mkdtempSync(join(tmpdir(), 'kept-rooms-'));
    process.on('exit', () => rmSync(folder, { recursive: true, maxRetries: 5 }));

    const folders = Array.from({ length: count }, (_, index) => join(folder, `${index}`));
    folders.forEach(each => mkdirSync(each));
    written = Math.min(written, rooms);
    for (let index = written; index < rooms; index++)
        storeRoom(folders.slice(0, homes), optionsOf(index), 'board', valueOf(index));

    // In a container, .NET limits its heap to three quarters of the memory.
    const variablesOf = index => [
        `DOTNET_GCHeapHardLimit=${(memory * 0.75 * 2 ** 20).toString(16)}`, `HYPERTOKEN__RELAY__ROOM__FOLDER=${folders[index]}`];
    let relays = await start(count, variablesOf);
    const open = await pageOpener(relays);

    const began = Date.now();
    await forEachIndex(written, atOnce, index => within(patience, `room ${index} is written`, write(index)));
    print(`${written} written, none refused`, `after ${((Date.now() - began) / 1000).toFixed(0)} s`);
    await within(patience, 'all homes have saved all rooms', saved());
    await measure('opening a room', 0);

    await Promise.all(relays.map(relay => relay.stop('SIGTERM')));
    relays = await start(count, variablesOf);
    await measure('right after a restart', 1);

    async function write(index) {
        const page = open(relays[index % count], optionsOf(index));
        await page.ready;
        await new Promise((resolve, reject) => {
            page.addEventListener('error', ({ detail }) => reject(new Error(`room ${index}: ${detail.message}`)));
            page.state.board = valueOf(index);

            // A refusal would come before this response.
            page.leaveRoom().then(resolve, reject);
        }).finally(() => page.close());
    }

    async function saved() {
        const filesOf = each => readdirSync(each).filter(name => name.endsWith('.room'));
        while (folders.flatMap(filesOf).length < rooms * Math.min(homes, count))
            await delay(1000);
    }

    /** Times pages from their construction until they have the state. The pauses spread them over the relays' background work. */
    async function measure(label, offset) {
        const times = [];
        for (let index = offset % rooms; index < rooms; index += Math.ceil(rooms / samples)) {
            const from = performance.now();
            const page = open(relays[times.length % count], optionsOf(index));
            await within(patience, `room ${index} opens`, page.ready);
            times.push(performance.now() - from);
            if (page.state.board !== valueOf(index))
                throw new Error(`room ${index} has lost its state`);

            page.close();
            await delay(20);
        }

        print(label, describeTimes(times));
        print('peak resident memory', `${peakMebibytes(relays).join(', ')} MiB`);
        if (peakMebibytes(relays).some(peak => peak > memory))
            throw new Error(`a relay took more than ${memory} MiB`);
    }
}
