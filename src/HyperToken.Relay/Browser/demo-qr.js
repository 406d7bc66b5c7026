// A minimal QR encoder (ISO/IEC 18004) for the demo's link: bytes, the lowest error correction, mask 0, and the versions with one block.

/** The bytes of data and of error correction in versions 1 to 5. */
const VERSIONS = [[19, 7], [34, 10], [55, 15], [80, 20], [108, 26]];

/** The format bits for "lowest error correction, mask 0", with their own error correction. */
const FORMAT = 0x77c4;

/** Returns the rows of a QR code, in which true is dark. There are none for a text of more than 106 bytes. */
export function qrCode(text) {
  const bytes = [...new TextEncoder().encode(text)];
  const index = VERSIONS.findIndex(([capacity]) => bytes.length + 2 <= capacity);
  if (index < 0)
    return [];

  // The mode indicator (4 means bytes) has four bits, so the length and each data byte straddle two code words.
  const [capacity, correction] = VERSIONS[index];
  const data = [bytes.length, ...bytes, 0].map((byte, i, all) => (all[i - 1] ?? 4) % 16 << 4 | byte >> 4);
  for (let i = 0; data.length < capacity; i++)
    data.push(i % 2 ? 0x11 : 0xec);

  const rows = patterns(21 + 4 * index);
  fill(rows, [...data, ...reedSolomon(data, correction)]);
  return rows;
}

/** Returns the rows with the fixed patterns. Cells for data are null. */
function patterns(size) {
  const rows = Array.from({ length: size }, (_, y) => Array.from({ length: size }, (_, x) => {
    const distanceTo = (left, top) => Math.max(Math.abs(x - left), Math.abs(y - top));
    const finder = Math.min(distanceTo(3, 3), distanceTo(size - 4, 3), distanceTo(3, size - 4));
    const alignment = size > 21 ? distanceTo(size - 7, size - 7) : Infinity;
    if (finder <= 4)
      return finder !== 2 && finder !== 4;
    if (alignment <= 2)
      return alignment !== 1;

    return x === 6 || y === 6 ? (x + y) % 2 === 0 : null;
  }));
  for (let i = 0; i < 15; i++) {
    const isDark = (FORMAT >> i & 1) === 1;
    rows[i < 6 ? i : i < 8 ? i + 1 : size - 15 + i][8] = isDark;
    rows[8][i < 8 ? size - 1 - i : i === 8 ? 7 : 14 - i] = isDark;
  }

  rows[size - 8][8] = true;
  return rows;
}

/** Writes the code words into the free cells. The bits run up and down in strips of two columns, from the right. */
function fill(rows, words) {
  let bit = 0;
  for (let right = rows.length - 1, isUp = true; right > 0; right -= right === 8 ? 3 : 2, isUp = !isUp) {
    for (let step = 0; step < 2 * rows.length; step++) {
      const [x, y] = [right - step % 2, isUp ? rows.length - 1 - (step >> 1) : step >> 1];

      // Only a free cell consumes a bit. The comparison applies mask 0, which inverts the cells where x + y is even.
      rows[y][x] ??= (words[bit >> 3] >> 7 - bit++ % 8 & 1) === (x + y) % 2;
    }
  }
}

function reedSolomon(data, length) {
  let divisor = [1];
  for (let i = 0, root = 1; i < length; i++, root = multiply(root, 2))
    divisor = [...divisor, 0].map((factor, k, all) => factor ^ multiply(all[k - 1] ?? 0, root));

  return data.reduce(
    ([first, ...rest], word) => [...rest, 0].map((each, k) => each ^ multiply(divisor[k + 1], first ^ word)),
    Array(length).fill(0));
}

/** Multiplies in the field of 256 elements. */
function multiply(one, other) {
  let product = 0;
  for (let i = 7; i >= 0; i--)
    product = product << 1 ^ (product >> 7) * 0x11d ^ (other >> i & 1) * one;

  return product;
}
