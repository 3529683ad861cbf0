import { now } from './time.ts';

/** Returns a UUIDv7 by the clock of the console. `crypto.randomUUID` would need HTTPS. */
export function newId(): string {
  const random = [...crypto.getRandomValues(new Uint8Array(18))].map((byte) => (byte % 16).toString(16)).join('');
  const digits = Math.floor(now.peek()).toString(16).padStart(12, '0') + random;
  return digits.replace(/(.{8})(.{4})(.{3})(.{3})/, '$1-$2-7$3-8$4-');
}
