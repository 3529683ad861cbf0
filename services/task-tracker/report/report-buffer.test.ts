import { expect, it } from 'vitest';
import { settle, VirtualClock } from '../../../test/kit/virtual-clock.ts';
import type { Run } from '../run/run.ts';
import type { ToStream } from '../session/messages.ts';
import { ReportBuffer } from './report-buffer.ts';

/** A buffer whose runs have just written lines in many ticks, and the texts of the messages since then. */
async function busyBuffer() {
  const clock = new VirtualClock();
  const posted: ToStream[] = [];
  const buffer = new ReportBuffer((message) => posted.push(message), clock);
  const write = async (text: string): Promise<void> => {
    buffer.line({ handle: 1, at: 1, level: 'LOG_LEVEL_INFO', text, truncated: false });
    await settle();
  };
  for (let i = 1; i <= 10; i++) {
    await write('early');
    expect(posted).toHaveLength(i);
  }
  posted.length = 0;
  return { clock, buffer, posted, write };
}

it('posts the lines of a busy worker together, after a moment', async () => {
  const { clock, posted, write } = await busyBuffer();
  await write('one');
  await write('two');
  expect(posted).toEqual([]);
  await clock.advance(10);
  expect(posted).toMatchObject([{ lines: [{ text: 'one' }, { text: 'two' }] }]);
});

it('posts the end of a run in its own tick, with the lines that have waited', async () => {
  const { buffer, posted, write } = await busyBuffer();
  await write('one');
  buffer.ended({ facts: { handle: 1 }, startedAt: 1, endedAt: 1, outcome: 'ATTEMPT_OUTCOME_SUCCESS' } as Run);
  await settle();
  expect(posted).toMatchObject([{ lines: [{ text: 'one' }], ended: expect.anything() }]);
});
