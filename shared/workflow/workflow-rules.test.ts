import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { workflowRules } from '../../test/kit/workflow-rules.ts';
import type { Edge } from '../grpc/generated/lts/v1/Edge.ts';
import type { Rerun } from '../grpc/generated/lts/v1/Rerun.ts';
import type { Step } from '../grpc/generated/lts/v1/Step.ts';
import type { Workflow } from '../grpc/generated/lts/v1/Workflow.ts';
import { type BegunStep, planSteps } from './plan-steps.ts';

interface Case {
  steps: Step[];
  failing: ReadonlySet<string>;
  /** Decisions of a user, made before the run. */
  rerun?: Required<Pick<Rerun, 'succeeded_steps' | 'skipped_steps'>>;
  onFailure?: Workflow['on_failure'];
}

/** A played run: by step, the turn in which it began and ended. */
interface Played {
  began: Map<string, number>;
  ended: Map<string, number>;
  succeeded: boolean;
}

/** Plays a workflow as its worker does. `order` chooses which of the running steps ends next. */
function play({ steps, failing, rerun, onFailure = 'FAILURE_ACTION_GO_ON' }: Case, order: readonly number[]): Played {
  const begun = new Map<string, BegunStep>();
  const [began, ended] = [new Map<string, number>(), new Map<string, number>()];
  for (let turn = 0; ; turn++) {
    const plan = planSteps({ steps, on_failure: onFailure }, begun, rerun);
    if (plan.over) return { began, ended, succeeded: plan.failures.length === 0 };
    for (const [name, state] of plan.states) {
      if (state !== 'READY' || began.has(name)) continue;
      begun.set(name, { end: undefined, result: '' });
      began.set(name, turn);
    }
    const running = [...began.keys()].filter((name) => !ended.has(name));
    const name = running[(order[turn] ?? 0) % running.length];
    if (name === undefined) throw new Error('the workflow is not over, and nothing runs');
    begun.set(name, { end: failing.has(name) ? 'FAILED' : 'SUCCEEDED', result: '' });
    ended.set(name, turn);
  }
}

const ranIn = ({ began }: Played): string[] => [...began.keys()].toSorted();

describe('the rules in docs/guides/workflows.md', () => {
  const rules = workflowRules();

  it('are all read', () => expect(rules.length).toBeGreaterThan(15));

  it.each(rules)('$rule', ({ running, state, ...given }) => {
    for (const first of [0, 1]) {
      const played = play(given, [first, first, first]);
      expect([ranIn(played), played.succeeded ? 'SUCCEEDED' : 'FAILED']).toEqual([running, state]);
    }
  });
});

const rarely = (one: number): fc.Arbitrary<boolean> => fc.nat(one - 1).map((number) => number === one - 1);
const anEdge = fc.record({
  to: fc.nat(),
  when: fc.constantFrom(...(['UNSPECIFIED', 'UNSPECIFIED', 'SUCCESS', 'FAILURE', 'FAILURE', 'ALWAYS'] as const)),
  isUnmet: rarely(8),
});
const aStep = fc.record({
  edges: fc.array(anEdge, { maxLength: 3 }),
  any: rarely(4),
  optional: rarely(7),
  disabled: rarely(7),
  fails: rarely(3),
  decision: fc.nat(19),
});
const aCase = fc.array(aStep, { minLength: 2, maxLength: 10, size: 'max' }).map((drawn): Case => {
  const names = (fits: (step: (typeof drawn)[number]) => boolean): string[] =>
    drawn.flatMap((step, at) => (fits(step) ? [`s${at}`] : []));
  const steps = drawn.map(({ edges, any, optional, disabled }, at): Step => {
    const after = (at === 0 ? [] : edges).map(({ to, when, isUnmet }): [number, Edge] => [
      to % at,
      { step: `s${to % at}`, when: `EDGE_WHEN_${when}`, conditions: isUnmet ? [{ equals: 'never' }] : [] },
    ]);
    return { name: `s${at}`, after: [...new Map(after).values()], any, optional, disabled };
  });
  return {
    steps: steps.toReversed(),
    failing: new Set(names(({ fails }) => fails)),
    rerun: {
      succeeded_steps: names(({ decision }) => decision === 18),
      skipped_steps: names(({ decision }) => decision === 19),
    },
  };
});
const anOrder = fc.array(fc.nat(9), { minLength: 10, maxLength: 10 });
const anAction = fc.constantFrom('FAILURE_ACTION_GO_ON' as const, 'FAILURE_ACTION_STOP' as const);
const seeded = { seed: 36, numRuns: 3_000 };

/** Checks a promise on random runs, with both actions after a failure. */
async function forAllRuns(
  check: (given: Case, played: Played, stepOf: (name?: string) => Step) => void,
): Promise<void> {
  await fc.assert(
    fc.property(aCase, anOrder, anAction, (given, order, onFailure) =>
      check(
        given,
        play({ ...given, onFailure }, order),
        (name) => given.steps.find((step) => step.name === name) as Step,
      ),
    ),
    seeded,
  );
}

describe('random workflows', () => {
  it('begin no step without `any` before all that it follows has ended, also through steps that do not run', async () => {
    await forAllRuns((_, { began, ended }, stepOf) => {
      const followed = ({ any, after = [] }: Step): string[] =>
        any ? [] : after.flatMap(({ step = '' }) => (began.has(step) ? [step] : followed(stepOf(step))));
      for (const [name, turn] of began)
        for (const before of followed(stepOf(name)))
          expect(ended.get(before), `${before} before ${name}`).toBeLessThan(turn);
    });
  });

  it('run no step downstream of a failure, except past FAILURE, ALWAYS or `any`', async () => {
    await forAllRuns(({ failing }, { began }, stepOf) => {
      /** For each way from a step down to this one: whether something on it lets a failure pass. */
      const ways = (from: string, { any, after = [] }: Step): boolean[] =>
        after.flatMap(({ step, when }) => {
          const passes =
            when === 'EDGE_WHEN_FAILURE' || when === 'EDGE_WHEN_ALWAYS' || (any === true && after.length > 1);
          return (step === from ? [false] : ways(from, stepOf(step))).map((above) => above || passes);
        });
      for (const failed of [...failing].filter((name) => began.has(name) && !stepOf(name).optional))
        for (const name of began.keys()) {
          const all = ways(failed, stepOf(name));
          expect(all.length === 0 || all.includes(true), `${name} ran after the failure of ${failed}`).toBe(true);
        }
    });
  });

  it('succeed only if each failure was optional, or had a handler that ran or that a person counted as succeeded', async () => {
    await forAllRuns(({ steps, failing, rerun }, { began, succeeded }, stepOf) => {
      const handlers = steps.filter(({ name = '' }) => began.has(name) || rerun?.succeeded_steps.includes(name));
      const handled = handlers.flatMap(({ after = [] }) => after.filter(({ when }) => when === 'EDGE_WHEN_FAILURE'));
      const open = [...failing].filter(
        (name) => began.has(name) && !stepOf(name).optional && !handled.some(({ step }) => step === name),
      );
      expect(succeeded ? open : []).toEqual([]);
    });
  });

  it('run the same steps whatever the order of their ends, as a slow reference does', async () => {
    await fc.assert(
      fc.property(aCase, anOrder, ({ steps, failing }, order) => {
        const running = steps.filter((step) => fateOf(step, steps, failing).runs).map(({ name }) => name ?? '');
        expect(ranIn(play({ steps, failing }, order))).toEqual(running.toSorted());
      }),
      seeded,
    );
  });
});

interface Fate {
  runs: boolean;
  end: 'success' | 'failure' | 'none';
  /** The failed steps that keep it from running, and those that it or a step before it handles. */
  cutBy: string[];
  handles: string[];
}

/** The fate of a step when all has ended, said in another way: from the last step back to the first. */
function fateOf(step: Step, steps: readonly Step[], failing: ReadonlySet<string>): Fate {
  const edges = (step.after ?? []).map(({ step: name = '', when, conditions = [] }) => {
    const { optional, ...other } = steps.find((one) => one.name === name) as Step;
    const before = fateOf(other, steps, failing);
    const wanted =
      {
        EDGE_WHEN_ALWAYS: ['success', 'failure', 'none'],
        EDGE_WHEN_FAILURE: ['failure'],
        EDGE_WHEN_SUCCESS: ['success'],
      }[when as string] ?? (optional ? ['success', 'failure'] : ['success']);
    const fits = wanted.includes(before.end) && !((before.runs || before.end === 'failure') && conditions.length > 0);
    const own = before.end === 'failure' && !optional ? [name] : [];
    const needsSuccess = when !== 'EDGE_WHEN_FAILURE' && when !== 'EDGE_WHEN_ALWAYS';
    const handles = [...before.handles, ...(when === 'EDGE_WHEN_FAILURE' && !step.disabled ? own : [])];
    const lacksResult = fits && before.end === 'success' && conditions.length > 0;
    return { lacksResult, fits, before, needsSuccess, cutBy: [...before.cutBy, ...(needsSuccess ? own : [])], handles };
  });
  const handles = edges.filter(({ fits, lacksResult }) => fits && !lacksResult).flatMap((edge) => edge.handles);
  const unfit = edges.filter(({ fits }) => !fits);
  const mayLack = ({ before, needsSuccess }: (typeof edges)[number]): boolean =>
    before.end === 'none' && (!needsSuccess || before.cutBy.every((name) => handles.includes(name)));
  if (edges.length > 0 && (unfit.length === edges.length || !(step.any || unfit.every(mayLack))))
    return { runs: false, end: 'none', cutBy: unfit.flatMap(({ cutBy }) => cutBy), handles: [] };
  const met = edges.filter(({ fits, lacksResult }) => fits && !lacksResult);
  if (edges.some(({ lacksResult }) => lacksResult) && !(step.any && met.length > 0))
    return { runs: false, end: 'failure', cutBy: [], handles: met.flatMap(({ before }) => before.handles) };
  const runs = step.disabled !== true;
  return { runs, end: runs && failing.has(step.name ?? '') ? 'failure' : 'success', cutBy: [], handles };
}
