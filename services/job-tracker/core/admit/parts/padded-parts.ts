/*
 * Chooses the ids of parts whose names are numbers with leading zeros. Trackers up to 0.24.0 give such a part the id of the
 * plain number. The part must keep that id where it is stored already. Otherwise it would be stored twice, and run twice.
 */
import type { Job__Output } from '../../../../../shared/grpc/generated/lts/v1/Job.ts';
import { olderPartIdOf, paddedForm, partIdOf } from '../../../../../shared/workflow/part-id.ts';
import type { Execution, OwnedGroups } from '../../queue/owned-groups.ts';
import type { WithStatus } from '../../../store/status-store.ts';
import { isInBatchOfPart, runIdOf } from './to-part.ts';

interface PaddedPartDeps {
  groups: Pick<OwnedGroups, 'executions'>;
  store: WithStatus<'findInstance' | 'findStates'>;
}

export class PaddedParts {
  readonly #deps: PaddedPartDeps;
  /** The answer for the newest part of each attempt, while it is open. */
  readonly #newest = new WeakMap<Execution, Promise<string>>();
  /** The read of the store that further ids can still join. */
  #nextRead: { ids: string[]; stored: Promise<Set<string>> } | undefined;

  constructor(deps: PaddedPartDeps) {
    this.#deps = deps;
  }

  /**
   * Resolves with the id of a part, for one attempt in the order of the calls, since that is the order of the results.
   * Undefined if the part has its usual id and need not wait for another.
   */
  idOf(job: Job__Output): Promise<string> | undefined {
    const { parent, task_id: name } = job;
    const adder = this.#deps.groups.executions.get(parent?.instance_id ?? '');
    const before = adder && this.#newest.get(adder);
    if (adder === undefined || isInBatchOfPart(adder, job) || !(before || paddedForm.test(name))) return undefined;
    const id = this.#choose(runIdOf(adder), name);
    const answer = Promise.allSettled([before, id]).then(() => id);
    const forget = (): void => {
      if (this.#newest.get(adder) === answer) this.#newest.delete(adder);
    };
    this.#newest.set(adder, answer);
    answer.then(forget, forget);
    return answer;
  }

  async #choose(runId: string, name: string): Promise<string> {
    const id = partIdOf(runId, name);
    if (!paddedForm.test(name)) return id;
    const olderId = olderPartIdOf(runId, name);
    const other = (await this.#isStored(olderId)) && (await this.#deps.store.status.findInstance({ id: olderId }));
    return other && other.taskId === name ? olderId : id;
  }

  /** The parts of one request share a read. */
  async #isStored(id: string): Promise<boolean> {
    const ids = this.#nextRead?.ids ?? [];
    this.#nextRead ??= { ids, stored: this.#read(ids) };
    ids.push(id);
    return (await this.#nextRead.stored).has(id);
  }

  async #read(ids: string[]): Promise<Set<string>> {
    // The other parts of the request join first.
    await Promise.resolve();
    this.#nextRead = undefined;
    return new Set((await this.#deps.store.status.findStates(ids)).map(({ id }) => id));
  }
}
