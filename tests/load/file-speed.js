// Compares a file on a direct connection with a bare data channel. Paste it into the console of the page /health of a relay.
const { HyperToken } = await import("/hypertoken.js");
const SIZE = 60_000_000, PART = 60_000, bytes = new Uint8Array(SIZE);
const next = (target, type) => new Promise(resolve => target.addEventListener(type, resolve, { once: true }));

const [sender, receiver] = [1, 2].map(() => new HyperToken(location.origin, { room: "FILE-2345" }));
await Promise.all([next(sender, "path"), next(receiver, "path")]);

const ends = [new RTCPeerConnection(), new RTCPeerConnection()];
const [out, into] = ends.map(end => end.createDataChannel("", { negotiated: true, id: 0 }));
const opened = next(out, "open");
for (const [end, other] of [ends, ends.toReversed()]) {
    end.onicecandidate = ({ candidate }) => other.addIceCandidate(candidate);
    await end.setLocalDescription();
    await other.setRemoteDescription(end.localDescription);
}

await opened;
out.bufferedAmountLowThreshold = 128 << 10;

async function sendBare() {
    let received = 0;
    const arrived = new Promise(resolve => into.onmessage = ({ data }) => (received += data.byteLength) === SIZE && resolve());
    for (let at = 0; at < SIZE; at += PART) {
        if (out.bufferedAmount > 256 << 10)
            await next(out, "bufferedamountlow");

        out.send(bytes.subarray(at, at + PART));
    }

    await arrived;
}

async function speedOf(send) {
    const start = performance.now();
    await send();
    return (SIZE / 1000 / (performance.now() - start)).toFixed(1);
}

for (let round = 0; round < 5; round++)
    console.log(`bare ${await speedOf(sendBare)} MB/s, hypertoken.js ${await speedOf(() => sender.send(receiver.id, "file", bytes))} MB/s`);
