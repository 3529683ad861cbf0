/** Each start leaves a line. Shard 1 of `cut` waits until `go` is there, and `pay` fails until `money` is. */
export const runners = `
import { appendFileSync, existsSync } from 'node:fs';
const note = (line) => appendFileSync(process.env.NOTES, line + '\\n');
export const runners = {
  load: ({ job }) => { note('load'); return { rows: 3, day: job.text() }; },
  cut: async ({ shard, signal, inputs }) => {
    note('cut ' + shard.index + ' ' + JSON.parse(inputs.load).rows);
    while (shard.index === 1 && !signal.aborted && !existsSync(process.env.GO))
      await new Promise((resolve) => setTimeout(resolve, 20));
  },
  map: async ({ runParts }) => {
    note('map');
    let sum = 0;
    for await (const { result } of (await runParts('parts', [1, 2].map((n) => ({ name: String(n), type: 'square', payload: String(n) })))).results()) sum += Number(result);
    return sum;
  },
  square: ({ job }) => { note('square ' + job.text()); return Number(job.text()) ** 2; },
  far: ({ job, inputs }) => { note('far'); return job.text() + ' of ' + Object.keys(inputs); },
  sum: ({ inputs }) => { note('sum'); return Object.entries(inputs).map((entry) => entry.join('=')).toSorted().join(); },
  pay: () => { note('pay'); if (!existsSync(process.env.GO + '-money')) throw new Error('no money'); return 'paid'; },
  undo: ({ inputs }) => { note('undo'); return inputs.pay.split('\\n')[0]; },
};`;

/** A step whose job has its name as type. */
export const step = (name: string, after: unknown[] = [], more: object = {}): object => ({
  name,
  job: { type: name },
  after,
  ...more,
});
