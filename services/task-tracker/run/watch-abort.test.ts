import { expect, it } from 'vitest';
import { watchAbort } from './watch-abort.js';

it('notices code that combines a signal after its abort, but not the abort alone', () => {
  const controller = new AbortController();
  let isSeen = false;
  watchAbort(controller.signal, () => (isSeen = true));
  controller.abort('shutdown');
  controller.abort('again');
  expect(isSeen).toBe(false);

  expect(AbortSignal.any([controller.signal]).reason).toBe('shutdown');
  expect(isSeen).toBe(true);
});
