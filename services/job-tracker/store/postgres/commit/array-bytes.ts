import { numbersText } from './array-text.js';

const headerBytes = 20;
const elementBytes = 12;
const bigintOid = 20;

/**
 * Writes whole numbers in the binary form of a bigint[]: dimensions, whether there are nulls, element type, length,
 * first index, then each element behind its length. For long arrays that costs client and server least. Anything else
 * than whole numbers is written as text, which the server refuses.
 */
export function numbersBytes(numbers: readonly number[]): Buffer | string {
  const bytes = Buffer.allocUnsafe(headerBytes + numbers.length * elementBytes);
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  view.setInt32(0, 1);
  view.setInt32(4, 0);
  view.setInt32(8, bigintOid);
  view.setInt32(12, numbers.length);
  view.setInt32(16, 1);
  // An index instead of an iterator, which would create an object for each number.
  for (let i = 0, at = headerBytes; i < numbers.length; i++, at += elementBytes) {
    const number = numbers[i] as number;
    if (!Number.isSafeInteger(number)) return numbersText(numbers);
    view.setInt32(at, 8);
    view.setInt32(at + 4, Math.floor(number / 2 ** 32));
    view.setUint32(at + 8, number);
  }
  return bytes;
}
