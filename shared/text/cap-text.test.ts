import { describe, expect, it } from 'vitest';
import { capResult, capText } from './cap-text.ts';
import { cutMark, isTruncated, truncationOf } from './truncated.ts';

describe('capText', () => {
  it('leaves a text that fits as it is', () => {
    expect(capText('grüße 🙂')).toEqual({ text: 'grüße 🙂', truncated: false });
    expect(capText('x'.repeat(65_536))).toEqual({ text: 'x'.repeat(65_536), truncated: false });
  });

  it.each(['x', 'é', '€', '🙂'])('cuts after a whole character and stays within the limit: %s', (character) => {
    for (let maxBytes = 40; maxBytes < 48; maxBytes++) {
      const { text, truncated } = capText(character.repeat(50), maxBytes);
      expect(truncated).toBe(true);
      expect(Buffer.byteLength(text)).toBeLessThanOrEqual(maxBytes);
      expect(text.endsWith(cutMark)).toBe(true);
      expect(text.slice(0, -cutMark.length).replaceAll(character, '')).toBe('');
    }
  });

  it('names the size of a truncated result, which stays as it is when it is passed on', () => {
    const { text } = capResult('€'.repeat(30_000));
    expect([isTruncated(text), truncationOf(text)]).toEqual([true, 'has 90000 bytes and was truncated']);
    expect(capResult(text).text).toBe(text);
    expect(truncationOf(capText('x'.repeat(70_000)).text)).toBe('was truncated');
  });

  it('replaces NUL and lone surrogates', () => {
    expect(capText('a\0b\ud800c\udc00d🙂').text).toBe('a\ufffdb\ufffdc\ufffdd🙂');
  });
});
