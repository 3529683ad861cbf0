import { describe, expect, it } from 'vitest';
import { readText, withoutMark } from './read-text.ts';

const text = '{"name":"Zoë 東京 👋"}\r\n';
const wide = Buffer.from(`\uFEFF${text}`, 'utf16le');
const saved: [name: string, bytes: Buffer][] = [
  ['UTF-8', Buffer.from(text)],
  ['UTF-8 with a byte-order mark', Buffer.from(`\uFEFF${text}`)],
  ['UTF-16, little endian', wide],
  ['UTF-16, big endian', Buffer.from(wide).swap16()],
];

describe('text as people save it', () => {
  it.each(saved)('is read from %s', (_name, bytes) => {
    expect(readText(bytes)).toBe(text);
  });

  it.each(saved)('is read from %s that arrives byte by byte', async (_name, bytes) => {
    const single = (async function* () {
      for (const byte of bytes) yield Buffer.from([byte]);
    })();
    const chunks: Buffer[] = [];
    for await (const chunk of withoutMark(single)) chunks.push(chunk);
    expect(Buffer.concat(chunks).toString()).toBe(text);
  });

  it.each([
    ['Latin-1', Buffer.from('a\nb\nZoë', 'latin1'), 'line 3 is not UTF-8'],
    ['UTF-16 without a byte-order mark', Buffer.from('ab\nc', 'utf16le'), 'line 1 has NUL bytes'],
  ])('is refused in %s, with the line', (_name, bytes, message) => {
    expect(() => readText(bytes)).toThrow(message);
  });

  it('may be empty', async () => {
    expect(readText(Buffer.alloc(0))).toBe('');
  });
});
