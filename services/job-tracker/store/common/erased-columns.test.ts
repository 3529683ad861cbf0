import { expect, it } from 'vitest';
import { encodeJob } from '../../../../shared/grpc/codecs/job-codec.ts';
import { unknownField } from '../../../../shared/job/unknown-field.ts';
import { haveSameData } from '../../core/history/same-data.ts';
import { erasedColumns } from './erased-columns.ts';

const jobWith = (text: string): Buffer => encodeJob({ task_id: 't', node_group: 'g', payload: Buffer.from(text) });
const row = { job: jobWith('secret'), policy: null, checkpoint: null };

it.each([
  [null, null],
  ['', ''],
  ['\nlts.after begun 1', '\nlts.after begun 1'],
  ['secret\nlts.replay 2\nlts.after begun 1', '"erased"\nlts.replay 2\nlts.after begun 1'],
])('the checkpoint %j becomes %j', (checkpoint, erased) => {
  expect(erasedColumns({ ...row, checkpoint }).checkpoint).toBe(erased);
});

it('an erased job can be compared, but not submitted', () => {
  const { job } = erasedColumns(row);
  expect([haveSameData(job, row.job), haveSameData(job, jobWith(''))]).toEqual([true, false]);
  expect(unknownField(job)).toContain('field 999');
});
