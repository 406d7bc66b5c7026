// React with a document, and the hook as an application has it: next to the application's React.
import { cpSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach } from 'node:test';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { JSDOM } from 'jsdom';
import { createElement, StrictMode } from 'react';
import { flushSync } from 'react-dom';
import { createRoot } from 'react-dom/client';

const folder = mkdtempSync(join(tmpdir(), 'hypertoken-'));
cpSync(fileURLToPath(new URL('../../src/HyperToken.Relay/Browser', import.meta.url)), folder, { recursive: true });
symlinkSync(fileURLToPath(new URL('node_modules', import.meta.url)), join(folder, 'node_modules'), 'junction');
export const { useRoom } = await import(pathToFileURL(join(folder, 'react/index.js')));
rmSync(folder, { recursive: true });

const { document } = globalThis.window = new JSDOM().window;
const roots = new Set();
afterEach(() => roots.forEach(root => roots.delete(root) && root.unmount()));

/** A component in StrictMode that calls `useRoom`, and what the hook has returned at each render. */
export class Component {
    views = [];

    /** The WebSockets that its clients have opened. */
    sockets = [];
    #root = createRoot(document.createElement('div'));
    #Socket;

    #Body = ({ address, options }) => {
        this.views.push(useRoom(address, { WebSocket: this.#Socket, ...options }));
        return null;
    };

    constructor(address, options) {
        const { sockets } = this;
        this.#Socket = class extends WebSocket {
            constructor(...values) {
                super(...values);
                sockets.push(this);
            }
        };
        roots.add(this.#root);
        this.render(address, options);
    }

    get view() { return this.views.at(-1); }

    render(address, options) {
        flushSync(() => this.#root.render(createElement(StrictMode, null, createElement(this.#Body, { address, options }))));
    }

    unmount() { this.#root.unmount(); }
}
