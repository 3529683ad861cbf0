import { describe, expect, it } from 'vitest';
import { fitText, textLimit } from './fit-texts.ts';

describe('fitText', () => {
  it('leaves a text that fits as it is', () => {
    expect(fitText('x'.repeat(100), 100)).toBe('x'.repeat(100));
    expect(fitText('', 100)).toBe('');
  });

  it('cuts a longer text after a whole character, and marks it', () => {
    const cut = fitText('€'.repeat(100), 101);
    expect(cut).toMatch(/^€+… \[truncated\]$/);
    expect(Buffer.byteLength(cut)).toBeLessThanOrEqual(101);
  });

  it('cuts many texts shorter, so that all fit into one message', () => {
    expect(textLimit(1)).toBeGreaterThan(64 * 1024);
    expect(textLimit(2_000) * 2_000).toBeLessThanOrEqual(2 * 1024 * 1024);
  });
});
