import { describe, expect, it } from 'vitest';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import { encodeJob } from '../../../../shared/grpc/codecs/job-codec.ts';
import { newId } from '../../../../shared/ids.ts';
import { followCommits } from '../../../../test/kit/follow-commits.ts';
import { VirtualClock } from '../../../../test/kit/virtual-clock.ts';
import type { Dispatcher } from '../dispatch/dispatcher.ts';
import type { Ownership } from '../ownership/ownership.ts';
import { Backlog } from '../queue/backlog.ts';
import type { CommitPipeline } from '../queue/commit-pipeline.ts';
import { OwnedGroups } from '../queue/owned-groups.ts';
import { Admission } from './admission.ts';
import { checkIdTime } from './check-id.ts';
import type { DiskGuard } from '../queue/disk-guard.ts';

/** Opens an admission before a pipeline of this depth and size, which group "flood" has filled. */
function open(pipeline: { depth: number; bytes: number }): {
  submit: (nodeGroup: string) => Promise<string | undefined>;
  groups: OwnedGroups;
  admission: Admission;
  clock: VirtualClock;
} {
  const groups = new OwnedGroups(1_000);
  groups.adopt(
    { partition: 0, epoch: 1 },
    { groups: [], executing: [], nextDueAt: undefined, schedules: { guarded: [], resting: [], left: [] } },
  );
  const nothing = (): void => undefined;
  const clock = new VirtualClock();
  let seq = 0;
  const admission = new Admission({
    groups,
    pipeline: {
      ...pipeline,
      endBundles: nothing,
      bundleOf: nothing,
      isCrowdedBy: (nodeGroup: string) => nodeGroup === 'flood',
      add: (_transition: object, settle: (outcome: object) => void) =>
        settle({ kind: 'admit', result: 'accepted', seq: ++seq, placement: 'ready' }),
    } as unknown as CommitPipeline,
    dispatcher: {
      reserveOrAhead: nothing,
      dispatch: nothing,
      expectedPolicy: (_: unknown, { policy }: { policy: object }) => policy,
    } as unknown as Dispatcher,
    directory: {} as never,
    follow: followCommits(groups),
    ownership: { serving: true, require: () => 0 } as unknown as Ownership,
    disk: { requireRoom: nothing } as unknown as DiskGuard,
    admitSchedule: nothing,
    store: {
      status: { findInstance: () => Promise.resolve(undefined), findSchedule: () => Promise.resolve(undefined) },
    } as never,
    backlog: new Backlog(3),
    checkId: (id, now, mayBeAhead) => checkIdTime(id, now, 1_000, mayBeAhead),
    clock,
    newId,
    runParts: {
      added: nothing,
      notStored: nothing,
      hasRoom: () => true,
      refusal: () => new LtsError('TOO_MANY_PARTS', ''),
    },
  });
  const submit = async (nodeGroup: string): Promise<string | undefined> => {
    try {
      const [result] = await admission.submit([encodeJob({ task_id: newId(), node_group: nodeGroup })], false);
      return result?.reason ?? String(result?.outcome);
    } catch (error) {
      return (error as { reason: string }).reason;
    }
  };
  return { submit, groups, admission, clock };
}

describe('Admission', () => {
  it.each([
    ['many changes', { depth: 60_000, bytes: 0 }],
    ['many bytes', { depth: 100, bytes: 100 * 1024 * 1024 }],
  ])('refuses only the group that fills the pipeline with %s', async (_what, pipeline) => {
    const { submit } = open(pipeline);
    expect(await submit('flood')).toBe('TOO_MANY_CALLS');
    expect(await submit('small')).toBe('SUBMIT_OUTCOME_ACCEPTED');
  });

  it('accepts a trigger_time in seconds only from jobs that were accepted before', async () => {
    const { admission, clock } = open({ depth: 0, bytes: 0 });
    const job = encodeJob({ task_id: 't', node_group: 'g', trigger_time: 1_700_000_000 });
    const outcomes = [
      ...(await admission.submit([job], false)),
      ...(await admission.submit([job], true)),
      await admission.rerun(job, { id: newId(clock.now()), dueAt: clock.now(), waitsInLine: false }),
    ].map(({ outcome, message = '' }) => `${outcome} ${message}`);
    expect(outcomes).toEqual([
      expect.stringMatching(/REJECTED trigger_time is 1700000000; that is in seconds/),
      'SUBMIT_OUTCOME_ACCEPTED ',
      'SUBMIT_OUTCOME_ACCEPTED ',
    ]);
  });

  it.each([false, true])('refuses a field of a later release and a result without a run (late: %s)', async (late) => {
    const { admission } = open({ depth: 0, bytes: 0 });
    const job = (more = {}): Buffer => encodeJob({ task_id: 't', node_group: 'g', ...more });
    // Fields 99 and 1099, each with the number 1.
    const [needed, ignorable] = [Buffer.from([0x98, 0x06, 1]), Buffer.from([0xd8, 0x44, 1])];
    const jobs = [Buffer.concat([job(), needed]), Buffer.concat([job(), ignorable]), job({ known_result: '' })];
    expect(await admission.submit(jobs, late)).toMatchObject([
      { reason: 'OLDER_TRACKER', message: expect.stringContaining('the job has field 99, which') },
      { outcome: 'SUBMIT_OUTCOME_ACCEPTED' },
      { reason: 'INVALID_ARGUMENT', message: 'known_result is ""; only the scheduler sets it' },
    ]);
  });

  it('refuses all groups when the pipeline is twice as full, and none while it has room', async () => {
    expect(await open({ depth: 100_001, bytes: 0 }).submit('small')).toBe('TOO_MANY_CALLS');
    expect(await open({ depth: 50_000, bytes: 64 * 1024 * 1024 }).submit('flood')).toBe('SUBMIT_OUTCOME_ACCEPTED');
  });

  it('applies the backlog limit of the group instead of that of the tracker', async () => {
    const { submit, groups } = open({ depth: 0, bytes: 0 });
    groups.limit(groups.group('limited', 0), { backlog: 1 });
    groups.limit(groups.group('held', 0), { backlog: 0 });
    const outcomes = async (nodeGroup: string): Promise<(string | undefined)[]> => [
      await submit(nodeGroup),
      await submit(nodeGroup),
      await submit(nodeGroup),
      await submit(nodeGroup),
    ];
    expect((await outcomes('usual')).slice(2)).toEqual(['SUBMIT_OUTCOME_ACCEPTED', 'BACKLOG_FULL']);
    expect((await outcomes('limited')).slice(0, 2)).toEqual(['SUBMIT_OUTCOME_ACCEPTED', 'BACKLOG_FULL']);
    expect((await outcomes('held'))[0]).toBe('BACKLOG_FULL');
  });
});
