// A relay or a member that does not answer must not cost a room its state.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { WebSocket } from 'ws';
import { startRelay } from '../compat/relay.mjs';
import { mockClock, Page, until } from './page.mjs';

const skip = process.platform !== 'linux';
let relay;

before(async () => relay = await startRelay());
after(() => relay.stop());

async function enter(options) {
    const page = new Page(relay.ready.clients, options);
    await page.client.ready;
    return page;
}

const closeAll = pages => pages.forEach(({ client }) => client.close());

/** Lets a page ask for a room while the relay stalls. The relay goes on only after the page has given up. */
async function joinTooLate(t, { client }, room) {
    const advance = mockClock(t);
    t.after(relay.wake);
    await relay.stall();
    const send = t.mock.method(WebSocket.prototype, 'send');
    const joined = client.joinRoom(room);
    await until(() => send.mock.calls.some(({ arguments: [text] }) => text.includes('"room:join"')));
    advance(11);
    await assert.rejects(joined, /does not answer/);
    relay.wake();
}

test('a page whose joinRoom has timed out stays in its room, and the rooms do not mix', { skip }, async t => {
    const [inA, inB, page] = [await enter({ room: 'A' }), await enter({ room: 'B' }), await enter({ room: 'A' })];
    inB.client.state.before = 'of B';

    await joinTooLate(t, page, 'B');
    page.client.state.note = 'for A';
    page.client.broadcast('said', 'for A');
    await until(() => [inA, inB].some(other => other.client.state.note && other.payloads('said').length > 0));
    assert.deepEqual([{ ...inB.client.state }, inB.payloads('said')], [{ before: 'of B' }, []]);

    inB.client.state.after = 'of B';
    await until(() => inB.client.peers.size === 0);
    inA.client.state.answer = 'of A';
    await page.until(() => page.client.state.answer);
    assert.deepEqual([page.client.room, { ...page.client.state }], ['A', { note: 'for A', answer: 'of A' }]);
    assert.deepEqual([...inA.client.peers.keys()], [page.client.id]);
    closeAll([inA, inB, page]);
});

test('a page in the lobby whose joinRoom has timed out stays in the lobby', { skip }, async t => {
    const [inLobby, inRoom, page] = [await enter({}), await enter({ room: 'C' }), await enter({})];

    await joinTooLate(t, page, 'C');
    page.client.broadcast('said', 'for the lobby');
    await until(() => [inLobby, inRoom].some(other => other.payloads('said').length > 0));

    assert.deepEqual([page.client.room, inLobby.payloads('said'), inRoom.payloads('said')], [null, ['for the lobby'], []]);
    closeAll([inLobby, inRoom, page]);
});

/** Hides from the page that the relay keeps rooms. */
class Unkept extends WebSocket {
    emit(type, ...details) {
        const message = type === 'message' && JSON.parse(details[0]);
        if (message.type !== 'welcome')
            return super.emit(type, ...details);

        return super.emit(type, JSON.stringify({ ...message, key: undefined }), false);
    }
}

test('where no relay keeps the room, a default yields to the value of a member that sleeps', async t => {
    const advance = mockClock(t);
    let socket;
    class Sleeping extends Unkept {
        constructor(address, protocols) {
            super(address, protocols);
            socket = this;
        }
    }

    const sleeper = await enter({ room: 'NAP', WebSocket: Sleeping });
    sleeper.client.state.score = 41;
    socket.pause();
    const page = await enter({ room: 'NAP', WebSocket: Unkept });
    assert.equal(page.client.state.score, undefined);
    page.client.state.score ??= 0;
    page.client.state.note = 'b';
    page.client.state.note = 'a';
    socket.resume();

    await until(() => sleeper.client.state.note === 'a' && page.client.state.score === sleeper.client.state.score);
    assert.equal(sleeper.client.state.score, 41);

    // Now that the member has answered, the last writer wins again, even if it has not seen the other's write.
    sleeper.client.state.turn = 'sleeper';
    advance(1);
    page.client.state.turn = 'page';
    await until(() => page.client.state.turn === sleeper.client.state.turn);
    assert.equal(sleeper.client.state.turn, 'page');
    closeAll([sleeper, page]);
});
