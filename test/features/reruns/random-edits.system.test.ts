/**
 * A workflow fails again and again, and is edited at random between its retries. An edit whose retry is refused is undone.
 * No step may pay twice, and in the end each enabled one must have paid.
 */
import { expect, it } from 'vitest';
import { forceAdvice } from '../../../shared/errors/force-advice.ts';
import { sized } from '../../kit/sized.ts';
import { Random } from '../../simulation/random.ts';
import { withdrawn } from '../../harness/played/nightly-payouts.ts';
import { edit, failedRun, flow, type Job, onlyFailed, step } from './billing.ts';

/** A step with two shards, which pay to `work` with 1 and 2. It follows only steps with an earlier letter. */
interface Draft {
  work: string;
  after: string[];
  isRenamed: boolean;
  isRemoved: boolean;
  isDisabled: boolean;
  isFar: boolean;
}

const works = ['a', 'b', 'c', 'd'];
const switches = ['isRenamed', 'isRemoved', 'isDisabled', 'isFar'] as const;
const rounds = 6;
const paymentsOf = (work: string): string[] => [`${work}1`, `${work}2`];
const nameOf = ({ work, isRenamed }: Draft): string => (isRenamed ? `new-${work}` : work);

/** The step `z` keeps the run failing until the end. */
function jobOf(drafts: readonly Draft[], isNested: boolean): Job {
  const present = drafts.filter(({ isRemoved }) => !isRemoved);
  const steps = present.map((draft) => {
    const after = present.filter(({ work }) => draft.after.includes(work)).map(nameOf);
    const sharding = { parameters: paymentsOf(draft.work) };
    const job = { type: 'shard', sharding, ...(draft.isFar && { node_group: 'far' }) };
    return { ...step(nameOf(draft), after, job), disabled: draft.isDisabled };
  });
  const job = flow(...steps, step('z'));
  return isNested ? flow(step('outer', [], job)) : job;
}

it.each(Array.from({ length: sized(10, 200) }, (_, seed) => seed))(
  'the edits of seed %i repeat no work',
  async (seed) => {
    const random = new Random(seed);
    const some = <T>(list: readonly T[], share: number): T[] => list.filter(() => random.next() < share);
    const changed = (draft: Draft, at: number): Draft => ({
      ...draft,
      ...Object.fromEntries(some(switches, 0.1).map((name) => [name, !draft[name]])),
      ...(random.next() < 0.2 && { after: some(works.slice(0, at), 0.5) }),
    });
    const broken = (): string[] => ['z', ...some(works.flatMap(paymentsOf), 0.4)];
    const off = { isRenamed: false, isRemoved: false, isDisabled: false, isFar: false };
    let drafts = works.map((work, at) => changed({ ...off, work, after: some(works.slice(0, at), 0.5) }, at));
    const isNested = seed % 3 === 0;
    const [bank, first] = await failedRun(jobOf(drafts, isNested), broken());
    const history = [JSON.stringify([drafts, bank.paid])];
    let id = first;
    const retry = async (): Promise<string> => (await bank.retry(id, onlyFailed)).id;
    for (let round = 0; round < rounds; round++) {
      if (random.next() < 0.2) id = await withdrawn(bank, retry);
      const next = drafts.map(changed);
      for (const name of broken()) bank.broken.add(name);
      await edit(bank, jobOf(next, isNested));
      try {
        [id, drafts] = [await retry(), next];
        history.push(JSON.stringify([drafts, bank.paid]));
      } catch (error) {
        if (!String(error).endsWith(forceAdvice)) throw error;
        await edit(bank, jobOf(drafts, isNested));
      }
      bank.repair();
    }
    const state = await bank.stateOf(await retry());
    const owed = drafts.flatMap(({ work, isRemoved, isDisabled }) => (isRemoved || isDisabled ? [] : paymentsOf(work)));
    const missing = owed.filter((name) => !bank.paid.includes(name));
    const repeated = bank.paid.filter((name, at) => bank.paid.indexOf(name) < at);
    const isRight = state === 'SUCCEEDED' && missing.length + repeated.length === 0;
    expect(isRight ? {} : { state, missing, repeated, history }).toEqual({});
  },
);
