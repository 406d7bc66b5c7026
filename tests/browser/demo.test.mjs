import assert from 'node:assert/strict';
import { test } from 'node:test';
import readQrCode from 'jsqr';
import { qrCode } from '../../src/HyperToken.Relay/Browser/demo-qr.js';

const PIXELS = 3, BORDER = 4;

function read(rows) {
    const size = (rows.length + 2 * BORDER) * PIXELS;
    const moduleAt = pixel => Math.floor(pixel / PIXELS) - BORDER;
    const image = new Uint8ClampedArray(4 * size * size)
        .map((_, i) => rows[moduleAt((i >> 2) / size)]?.[moduleAt((i >> 2) % size)] ? 0 : 255);
    return readQrCode(image, size, size)?.data;
}

test('a scanner reads the QR code of a link of any length that fits', () => {
    for (const length of [1, 17, 18, 32, 33, 53, 54, 78, 79, 106]) {
        const link = 'https://relay.example/demo?'.padEnd(length, 'a1-Z').slice(0, length);
        assert.equal(read(qrCode(link)), link);
    }

    assert.deepEqual(qrCode('x'.repeat(107)), []);
});
