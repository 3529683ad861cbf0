import { Duplex } from 'node:stream';
import { expect, it } from 'vitest';
import { VirtualClock } from '../../test/kit/virtual-clock.ts';
import { newId } from '../ids.ts';
import { silentLogger } from '../log/logger.ts';
import { EndStreams } from './end-streams.ts';
import type { RunSource } from './watch-run.ts';

/** Asks for 120 large results over a link of 1 Mbit/s. Returns the errors, and the number of results that arrive. */
async function readSlowly(before?: (streams: EndStreams) => void): Promise<[string[], number]> {
  const [clock, message] = [new VirtualClock(), 'x'.repeat(60_000)];
  const watch: RunSource['watch'] = ({ instance_id }, done) => clock.after(1, () => done({ instance_id, message }));
  const streams = new EndStreams({ watch, find: async () => ({}) }, clock, silentLogger);
  const errors: string[] = [];
  let bytes = 0;
  const write = ({ length }: Buffer, _: string, done: () => void): void =>
    void clock.after(length / 125, () => ((bytes += length), done()));
  const call = Object.assign(new Duplex({ objectMode: true, read: () => undefined, write }), { getPath: () => '' });
  call.on('error', (error) => errors.push((error as { details?: string }).details ?? ''));
  before?.(streams);
  streams.addTo({ addService: () => undefined }, { duplex: (start: (call: Duplex) => void) => start(call) } as never);
  const runs = Array.from({ length: 120 }, () => ({ instance_id: newId(), node_group: 'g' }));
  call.emit('data', { runs, dropped_ids: [] });
  await clock.advance(70_000);
  return [errors, Math.floor(bytes / message.length)];
}

it('does not take a slow reader for a stalled one', async () => {
  expect(await readSlowly()).toEqual([[], 120]);
});

it('refuses a stream that opens while the node is leaving', async () => {
  expect(await readSlowly((streams) => streams.endAll())).toEqual([[expect.stringContaining('leaving')], 0]);
});
