// A page that no relay accepts is told why.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startRelayWith } from '../compat/relay.mjs';
import { reserveAddress } from './network.mjs';
import { Page } from './page.mjs';

const limits = { MAX_CLIENTS: 'Too many connections.', MAX_CLIENTS_PER_ADDRESS: 'Too many connections from this address.' };

for (const [limit, reason] of Object.entries(limits)) test(`a page beyond ${limit} hears that, even if another relay is down`, async t => {
    // On a busy machine, the relay may take longer to explain itself than a page waits.
    t.mock.method(AbortSignal, 'timeout', () => undefined);
    const relay = await startRelayWith({ variables: { [`HYPERTOKEN__RELAY__${limit}`]: '1' } });
    const address = relay.ready.clients;
    const first = new Page(address);
    await first.client.ready;

    const refused = [new Page(address), new Page((await reserveAddress()).address, { relays: [address] })];
    for (const page of refused) {
        await page.until(() => page.details('error').length > 0);
        assert.equal(page.details('error')[0].message, `The relay at ${address}/ refuses this client. ${reason}`);
    }

    // Unlike Node.js, a browser hides a response without this header from pages of other origins.
    const response = await fetch(`${address.replace('ws:', 'http:')}/?hypertoken-client=2`);
    assert.equal(response.headers.get('access-control-allow-origin'), '*');
    [first, ...refused].forEach(({ client }) => client.close());
    await relay.stop();
});
