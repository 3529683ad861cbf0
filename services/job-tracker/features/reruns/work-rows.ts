/* Lists the work that a rerun keeps and runs. It decides nothing, and names only work of the rerun's own group. */
import type { Job__Output } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import { journalOf } from '../../core/queue/stored-journal.ts';
import { isCutOff } from './repeated-code.ts';
import type { Rerun } from '../../../../shared/grpc/generated/lts/v1/Rerun.ts';
import { builtInTypes } from '../../../../shared/job/built-in-jobs.ts';
import { type Fate, forceReasonsOf, listed, type PlanRow } from '../../../../shared/rerun/plan.ts';
import { batchWaitPrefix, isFailure, partsWaitPrefix } from '../../../../shared/workflow/journal.ts';
import { numberForm } from '../../../../shared/workflow/part-id.ts';
import type { BegunStep } from '../../../../shared/workflow/plan-steps.ts';
import { remainingSteps } from '../../../../shared/workflow/predict-steps.ts';
import { proxiedStep } from '../../../../shared/workflow/step-elsewhere.ts';
import { batchOf } from '../../../../shared/workflow/batches.ts';
import { jobOf } from '../waiting/run-state.ts';
import { partPages } from '../../core/queue/part-pages.ts';
import { addersIn } from '../../core/history/adding-parts.ts';
import { type ObstacleStore, succeededAlone } from '../../core/history/done-work.ts';
import { withRepeated } from '../../store/find-runs.ts';
import { rerunIdOf } from '../../store/rerun-id.ts';
import type { InstanceRow } from '../../store/status-store.ts';
import { plannedSteps } from './edited-steps.ts';

/** Maximum number of parts that a plan counts, for a named run and for each run of a filter. */
export const maxParts = { named: 20_000, inBulk: 1_000 } as const;
/** Maximum number of failed steps whose own work is listed, and of steps that start over. */
const maxOpenedSteps = 10;
/** Maximum number of open steps whose branches are predicted. That takes quadratic time. */
const maxPredictedSteps = 100;

type Part = Pick<InstanceRow, 'taskId' | 'state' | 'attempts' | 'type' | 'origin' | 'endCause'>;

/** Lists the runs that were stopped in their work. */
export function cutOff(runs: readonly Part[], within: string): PlanRow[] {
  return listed('UNCERTAIN', 'cut_off', namesOf(runs.filter(isCutOff)), { within });
}

/** The lists of one plan, which share a limit on reads. */
export class WorkRows {
  readonly #store: ObstacleStore;
  readonly #found: readonly PlanRow[];
  /** The fate of succeeded work. */
  readonly #kept: Fate;
  #partsLeft: number;
  #stepsLeft = maxOpenedSteps;
  #redoneLeft = maxOpenedSteps;

  /**
   * @param found the other rows of the plan
   * @param isEdited whether an edit of the schedule does not fit the succeeded work
   */
  constructor(store: ObstacleStore, found: readonly PlanRow[], isEdited: boolean, partsLeft: number) {
    [this.#store, this.#found, this.#partsLeft] = [store, found, partsLeft];
    this.#kept = isEdited ? 'UNCERTAIN' : 'KEPT';
  }

  /**
   * @param within the path of the run, if it is a step
   * @param job the job of the rerun
   */
  async of(run: InstanceRow, within: string, rerun: Rerun | null = null, job = jobOf(run)): Promise<PlanRow[]> {
    const whole = within ? [] : listed('RUNS', 'run', [run.taskId]);
    if (job.workflow) return proxiedStep(job) ? whole : this.#steps(run, within, rerun, job);
    const parts = await this.#parts(run, within);
    const saved = [...(await this.#checkpoint(run, within, rerun)), ...parts];
    const isExplained = this.#found.some((row) => row.fate === 'PLAN_FATE_UNCERTAIN' && !row.force_reason);
    const cut = parts.length > 0 || isExplained ? [] : cutOff([run], '');
    if (saved.length === 0) return [...whole, ...cut];
    const hasCode = !within && !job.sharding && !this.#found.some(({ subject }) => subject === 'code');
    return [...saved, ...listed('RUNS', 'code', hasCode ? [run.taskId] : []), ...cut];
  }

  async #steps(run: InstanceRow, within: string, rerun: Rerun | null, job: Job__Output): Promise<PlanRow[]> {
    const { steps, earlier, plan } = await plannedSteps(this.#store, run, job, rerun);
    const decided = new Set([rerun?.succeeded_steps, rerun?.skipped_steps].flat());
    const kept = new Map<string, BegunStep>();
    const inner: PlanRow[] = [];
    for (const [name, step] of [...earlier].filter(([each]) => !decided.has(each))) {
      if (plan.get(name) === 'KEEP') kept.set(name, step);
      if (plan.get(name) === 'WHOLE' && step.part)
        inner.push(...(await this.#redone(step.part.id, pathOf(within, name))));
      const part =
        plan.get(name) === 'RESUME' && step.part && (await this.#store.status.findInstance({ id: step.part.id }));
      if (!part) continue;
      const alone = await succeededAlone(this.#store, part);
      if (alone) kept.set(name, { ...step, end: 'SUCCEEDED', result: alone.message });
      else if (this.#stepsLeft-- > 0) inner.push(...(await this.of(part, pathOf(within, name))));
    }
    const open = steps.flatMap(({ name, disabled }) => (disabled || kept.has(name) || decided.has(name) ? [] : name));
    const running = open.length > maxPredictedSteps ? open : remainingSteps({ steps }, kept, {}, rerun ?? {});
    const keptNames = steps.flatMap(({ name }) => (kept.has(name) ? name : []));
    return [
      ...listed(this.#kept, 'step', keptNames, { within }),
      ...listed('RUNS', 'step', running, { within }),
      ...inner,
    ];
  }

  /** Lists the parts and shards of a step that starts over. */
  async #redone(id: string, within: string): Promise<PlanRow[]> {
    const step = this.#redoneLeft-- > 0 && (await this.#store.status.findInstance({ id }));
    return step && step.type !== builtInTypes.workflow ? this.#parts(step, within, 'RUNS') : [];
  }

  async #checkpoint(
    { id, state, runState, taskId }: InstanceRow,
    within: string,
    rerun: Rerun | null,
  ): Promise<PlanRow[]> {
    if (state === 'SUCCEEDED' || !runState?.checkpoint) return [];
    // A forced rerun may begin without it.
    const fate = forceReasonsOf(this.#found).includes('REPEATS') ? 'UNCERTAIN' : this.#kept;
    const journal = await journalOf(this.#store, { id, runState });
    if (!journal) return listed(fate, 'checkpoint', [within || taskId]);
    const [kept, running]: [string[], string[]] = [[], []];
    for (const entry of journal.entries) {
      if (entry.name.startsWith(partsWaitPrefix) || entry.name.startsWith(batchWaitPrefix)) continue;
      const isOpen = entry.until !== undefined || (isFailure(entry) && !entry.followedBy);
      (isOpen || (rerun?.from_steps ?? [journal.failedAt]).includes(entry.name) ? running : kept).push(entry.name);
    }
    return [...listed(fate, 'durable_step', kept, { within }), ...listed('RUNS', 'durable_step', running, { within })];
  }

  async #parts(run: InstanceRow, within: string, ofSucceeded = this.#kept): Promise<PlanRow[]> {
    const hasShards = Boolean(jobOf(run).sharding);
    const groups = new Map<string, { fate: Fate; subject: string; place: string; parts: Part[] }>();
    const { parts, isCut } = await this.#readParts(run);
    for (const part of parts) {
      const fate = part.state === 'SUCCEEDED' ? ofSucceeded : 'RUNS';
      const subject = hasShards && numberForm.test(part.taskId) ? 'shard' : 'part';
      const place = pathOf(within, batchOf(part) ?? '');
      const key = `${fate} ${subject} ${place}`;
      groups.getOrInsert(key, { fate, subject, place, parts: [] }).parts.push(part);
    }
    return [...groups.values()]
      .flatMap((each) => listed(each.fate, each.subject, namesOf(each.parts), { within: each.place, at_least: isCut }))
      .concat(cutOff(parts, within));
  }

  /** Reads the parts of a run and of those that it repeats, the failed ones first. Only kept ones are SUCCEEDED. */
  async #readParts(last: InstanceRow): Promise<{ parts: Part[]; isCut: boolean }> {
    const [store, byName] = [this.#store, new Map<string, Part>()];
    const runs = await withRepeated(store, last);
    for (const run of runs)
      for (const states of [['FAILED', 'LOST', 'CANCELLED'], ['SUCCEEDED']] as const)
        for await (const rows of partPages(store, run, states)) {
          if (rows.length > 0 && this.#partsLeft <= 0) return { parts: [...byName.values()], isCut: true };
          this.#partsLeft -= rows.length;
          const ids = states[0] === 'FAILED' ? rows.map(rerunIdOf) : [];
          const storedReruns = new Set((ids.length > 0 ? await store.status.findStates(ids) : []).map(({ id }) => id));
          for (const [at, row] of rows.entries()) {
            const { taskId, attempts, type, origin, endCause } = row;
            const { state } = (storedReruns.has(ids[at] ?? '') && (await succeededAlone(store, row))) || row;
            // A rerun may have ended before it took over a result.
            const later = byName.get(taskId);
            if (!later || (later.state === 'CANCELLED' && state === 'SUCCEEDED'))
              byName.set(taskId, { taskId, state, attempts, type, origin, endCause });
          }
        }
    for (const { id } of byName.size > 0 ? runs : [])
      for (const { taskId } of await addersIn(store, id)) {
        const adder = byName.get(taskId);
        if (adder?.state === 'SUCCEEDED') adder.state = 'READY';
      }
    return { parts: [...byName.values()], isCut: false };
  }
}

function pathOf(...names: string[]): string {
  return names.filter(Boolean).join('/');
}

function namesOf(parts: readonly Part[]): string[] {
  return parts.map(({ taskId }) => taskId).toSorted();
}
