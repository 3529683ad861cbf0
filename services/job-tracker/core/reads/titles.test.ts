import { expect, it } from 'vitest';
import { encodeJob } from '../../../../shared/grpc/codecs/job-codec.ts';
import { newId } from '../../../../shared/ids.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';
import { runsWithTexts } from './titles.ts';

const rowsOf = (count: number, titled?: true): InstanceRow[] =>
  Array.from({ length: count }, () => ({ id: newId(), titled }) as InstanceRow);

/** A store that answers with two jobs at a time, titled by their ids. */
function storeOf(payload: Buffer, read: string[]): WithStatus<'findJobs'> {
  const findJobs = async (ids: readonly string[]): Promise<Buffer[]> => {
    read.push(...ids.slice(0, 2));
    return ids.slice(0, 2).map((id) => encodeJob({ title: id, payload }));
  };
  return { status: { findJobs } };
}

it('reads only the jobs that have a title, and each once', async () => {
  const [plain, titled, read] = [rowsOf(3), rowsOf(3, true), [] as string[]];
  const store = storeOf(Buffer.alloc(0), read);
  const ids = titled.map(({ id }) => id);
  for (let time = 0; time < 2; time++)
    expect((await runsWithTexts(store, [...plain, ...titled])).map(({ title }) => title)).toEqual(['', '', '', ...ids]);
  expect(read).toEqual(ids);
});

it.each([
  ['many', 600, 0, 500],
  ['large', 100, 1024 * 1024, 64],
])('ends the page before the first of too %s jobs, and never leaves a title out', async (_, count, bytes, expected) => {
  const rows = rowsOf(count, true);
  const page = await runsWithTexts(storeOf(Buffer.alloc(bytes), []), rows);
  expect(page.map(({ title }) => title)).toEqual(rows.slice(0, expected).map(({ id }) => id));
});
