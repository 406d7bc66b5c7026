const offset = Number(process.hrtime.bigint()) / 1e6 - performance.now();

/** Milliseconds on the system's steady clock, which all processes share. */
export const now = () => offset + performance.now();

export const secondsSince = start => (now() - start) / 1000;
