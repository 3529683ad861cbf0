import { fixedPeriodOf } from '../../../../../shared/calendar/data-period.ts';
import { LtsError } from '../../../../../shared/errors/lts-error.ts';
import { decodeJob, encodeJob } from '../../../../../shared/grpc/codecs/job-codec.ts';
import type { Job__Output } from '../../../../../shared/grpc/generated/lts/v1/Job.ts';
import type { RootRun } from '../../../../../shared/grpc/generated/lts/v1/RootRun.ts';
import { isSchedule } from '../../../../../shared/job/check-schedule.ts';
import { isJobPart } from '../../../../../shared/workflow/batches.ts';
import { rootForJobs, rootForPlainParts } from '../../../../../shared/workflow/passed-root.ts';
import { leaseMsOf } from '../../dispatch/polling/poll-incarnation.ts';
import type { Execution, OwnedGroups } from '../../queue/owned-groups.ts';
import { ownsParts } from '../../queue/running-parts.ts';
import type { WithStatus } from '../../../store/status-store.ts';

type Inherited = Pick<Job__Output, 'limit_key' | 'repeats'> & {
  root: RootRun;
  period: ReturnType<typeof fixedPeriodOf> | null;
};

/** Gives the parts of workers that poll what the Node.js library writes itself: root run, period and repeated run. */
export class PolledParts {
  readonly #groups: Pick<OwnedGroups, 'executions'>;
  readonly #store: WithStatus<'findInstance'>;
  readonly #inherited = new WeakMap<Execution, Promise<Inherited>>();

  constructor(groups: Pick<OwnedGroups, 'executions'>, store: WithStatus<'findInstance'>) {
    this.#groups = groups;
    this.#store = store;
  }

  /** Resolves with the completed part, for one attempt in the order of the calls. Undefined if it lacks nothing. */
  complete({ parent, root_run: givenRoot, data_period: own }: Job__Output, bytes: Buffer): Promise<Buffer> | undefined {
    if (!parent || givenRoot) return undefined;
    const adder = this.#groups.executions.get(parent.instance_id);
    if (adder === undefined || leaseMsOf(adder.worker.incarnation) === undefined) return undefined;
    const inherited = this.#inherited.getOrInsertComputed(adder, () => this.#read(adder));
    const isStep = parent.step && !isJobPart(parent);
    return inherited.then(({ root, limit_key: key, repeats, period }) =>
      Buffer.concat([
        bytes,
        encodeJob({ root_run: parent.step ? rootForJobs(root, key) : rootForPlainParts(root) }),
        encodeJob(period && !own ? { data_period: period } : {}),
        encodeJob(repeats === '' || parent.repeats || isStep ? {} : { parent: { ...parent, repeats } }),
      ]),
    );
  }

  async #read(adder: Execution): Promise<Inherited> {
    const row = await this.#store.status.findInstance({ id: adder.id }).catch(() => undefined);
    if (row?.job === undefined) {
      this.#inherited.delete(adder);
      throw new LtsError('LOADING', `the job of run ${adder.id} could not be read; send the part again`);
    }
    const job = decodeJob(row.job);
    const time = adder.policy.rootTime ?? adder.scheduledAt;
    const root = job.root_run ?? { task_id: job.task_id, scheduled_time: time, scheduled: isSchedule(job) };
    return {
      root,
      limit_key: job.limit_key,
      repeats: (!ownsParts(adder) && job.parent?.repeats) || job.repeats,
      period: job.data_period && fixedPeriodOf(job.data_period, job.time_zone, root.scheduled_time),
    };
  }
}
