import { createHmac } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after } from 'node:test';

const secret = 's'.repeat(32);
export const folder = mkdtempSync(join(tmpdir(), 'hypertoken-'));
export const keyFile = join(folder, 'key');
writeFileSync(keyFile, secret, { mode: 0o600 });
after(() => rmSync(folder, { recursive: true }));

export const inSeconds = seconds => Math.floor(Date.now() / 1000) + seconds;

export function jwt(claims) {
    const parts = [{ alg: 'HS256' }, { exp: inSeconds(3600), rooms: '*', publish: '*', write: '*', ...claims }];
    const text = parts.map(part => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
    return `${text}.${createHmac('sha256', secret).update(text).digest('base64url')}`;
}
