import { toLtsError } from '../../../../../shared/errors/lts-error.ts';
import type { SubmitResult } from '../../../../../shared/grpc/generated/lts/v1/SubmitResult.ts';
import { typeClash } from '../../../store/common/type-clash.ts';
import type { WithStatus } from '../../../store/status-store.ts';
import type { Admit } from '../../../store/transitions.ts';
import { refusal, toResult } from '../../../core/admit/answers.ts';

type Store = WithStatus<'findInstance' | 'findSchedule'>;
type Enroll = (settle: (result: SubmitResult) => void) => void;

/** Checks `same_type_only` for schedules, one submit of a task after the other. */
export class TypedSchedules {
  readonly #store: Store;
  /** The last answer by group and task, until it is given. */
  readonly #last = new Map<string, Promise<SubmitResult>>();

  constructor(store: Store) {
    this.#store = store;
  }

  /** Never rejects. */
  async enroll(admit: Admit, enroll: Enroll): Promise<SubmitResult> {
    const task = `${admit.nodeGroup}\n${admit.taskId}`;
    const answer = Promise.resolve(this.#last.get(task))
      .then(() => this.#check(admit, enroll))
      .catch((error: unknown) => refusal(admit.id, toLtsError(error)));
    this.#last.set(task, answer);
    await answer;
    if (this.#last.get(task) === answer) this.#last.delete(task);
    return answer;
  }

  async #check(admit: Admit, enroll: Enroll): Promise<SubmitResult> {
    const [{ status }, { nodeGroup, taskId }] = [this.#store, admit];
    const other =
      (await status.findSchedule(nodeGroup, taskId)) ??
      (await status.findInstance({ nodeGroup, taskId }).then((run) => (run?.endedAt === 0 ? run : undefined)));
    if (other && other.type !== admit.type) return toResult(admit.id, typeClash(admit, other));
    return new Promise(enroll);
  }
}
