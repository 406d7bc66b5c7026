// Writes the files of RoomFileStore, which is far quicker than a page for each room.
import { createHash } from 'node:crypto';
import { linkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const sha256 = bytes => createHash('sha256').update(bytes).digest();
const varint = number => number < 128 ? [number] : [number & 127 | 128, ...varint(number >>> 7)];
const concat = (...parts) => Buffer.concat(parts.map(part => Buffer.from(part)));
const field = (number, bytes) => concat([number << 3 | 2], varint(Buffer.byteLength(bytes)), bytes);

/** Relays replace files and never change them, so the folders can share one. */
export function storeRoom(folders, { room, keepState }, key, value) {
    const entry = concat(field(1, key), [2 << 3 | 1], Float64Array.of(Date.now()).buffer, field(3, JSON.stringify(value)));
    const writes = concat(field(1, room), field(2, entry), [6 << 3], varint(keepState), [7 << 3], varint(keepState));
    const [file, ...links] = folders.map(folder => join(folder, `${sha256(room).toString('hex', 0, 16)}.room`));
    writeFileSync(file, concat('hypertoken-room 1\n', sha256(writes), writes));
    links.forEach(link => linkSync(file, link));
}
