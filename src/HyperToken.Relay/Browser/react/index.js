// The hook for React. index.d.ts describes it. Relays do not serve this folder.
"use client";
import { useEffect, useMemo, useSyncExternalStore } from "react";
import { RoomStore } from "./room-store.js";

/** @type {typeof import("./index.js").useRoom} */
export function useRoom(address, options = {}) {
  const { me, on, ...settings } = options;
  const hasAddress = address !== null;

  // Each client has its own store, so the first render with a new room shows nothing of the old room.
  const store = useMemo(() => new RoomStore(hasAddress), [address, describe(settings), settings.WebSocket]);
  useEffect(() => store.configure({ me, on, settings }));
  useEffect(() => hasAddress ? store.connect(address) : undefined, [store]);
  return useSyncExternalStore(store.subscribe, store.view, store.view);
}

/** Serializes settings, so that a new object with equal values causes no reconnection. */
function describe(settings) {
  const given = Object.keys(settings).filter(name => settings[name] !== undefined).sort();
  return JSON.stringify(given.map(name => [name, typeof settings[name] === "function" ? { isFunction: true } : settings[name]]));
}
