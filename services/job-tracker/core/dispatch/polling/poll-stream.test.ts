import { expect, it } from 'vitest';
import { systemClock } from '../../../../../shared/time/clock.ts';
import type { RawTask } from '../worker-session.ts';
import { PollStream } from './poll-stream.ts';

const idsOf = (tasks: RawTask[]): unknown[] => tasks.map((task) => task.instance_id);

it('gives a task that begins at once only to the poll that has a slot for it', async () => {
  const leftOver: RawTask[] = [];
  const events = { handOut: () => true, leftOver: (task: RawTask) => leftOver.push(task), wantsMore: () => undefined };
  const stream = new PollStream(events, systemClock);
  const { signal } = new AbortController();
  const onlyAhead = stream.poll({ slots: 0, ahead: 10 }, 2_000, signal);
  const oneSlot = stream.poll({ slots: 1, ahead: 0 }, 2_000, signal);
  stream.session.task({ instance_id: 'at once', job: Buffer.alloc(0) });
  stream.session.task({ instance_id: 'ahead', job: Buffer.alloc(0), begin_within: 50 });
  stream.session.flush();
  expect(idsOf(await onlyAhead)).toEqual(['ahead']);
  expect(idsOf(await oneSlot)).toEqual(['at once']);
  expect(leftOver).toEqual([]);
});
