import { cleanUpPrefix } from '../../../../shared/definitions/failure.ts';
import { invalidField, type LtsError, toLtsError } from '../../../../shared/errors/lts-error.ts';
import type { Job__Output } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import { readJob } from '../../../../shared/job/read-job.ts';
import { waitMsOf } from '../../../../shared/job/wait.ts';
import { mistakesOf, refuseMistakes } from '../../../../shared/job/new-input/mistakes.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import type { WorkerDirectory } from '../dispatch/worker-directory.ts';
import type { Ownership } from '../ownership/ownership.ts';
import type { Backlog } from '../queue/backlog.ts';
import type { GroupQueue, OwnedGroups } from '../queue/owned-groups.ts';
import type { WithStatus } from '../../store/status-store.ts';
import type { Admit } from '../../store/transitions.ts';
import type { AdmitWriter } from './admit-writer.ts';
import { refusal, type Reply } from './answers.ts';
import type { IdCheck } from './check-id.ts';
import type { KnownResults } from '../history/known-result.ts';
import { takeOver } from '../history/take-over.ts';
import { SmallKeys } from './small-keys.ts';
import { type CheckedSubmission, withDefaults } from './submission.ts';
import { countLateArrival, toAdmit } from './to-admit.ts';

export interface JobAdmissionDeps {
  groups: OwnedGroups;
  ownership: Ownership;
  backlog: Backlog;
  directory: Pick<WorkerDirectory, 'ofGroup'>;
  store: WithStatus<'findInstance' | 'findKeys'>;
  checkId: IdCheck;
  clock: Clock;
}

export interface NewRerun {
  id: string;
  dueAt: number;
  /** See `Admit.waitsInLine`. */
  waitsInLine: boolean;
}

/** Admits single jobs, within the backlog limit of their group. A plain job reaches the pipeline without any wait. */
export class JobAdmission {
  readonly #deps: JobAdmissionDeps;
  readonly #writer: AdmitWriter;
  readonly #knownResults: KnownResults;
  readonly #smallKeys: SmallKeys;

  constructor(deps: JobAdmissionDeps, writer: AdmitWriter, knownResults: KnownResults) {
    this.#deps = deps;
    this.#writer = writer;
    this.#knownResults = knownResults;
    this.#smallKeys = new SmallKeys(deps.store);
  }

  admit(submission: CheckedSubmission, reply: Reply): void {
    if (submission.isNew && mistakesOf(submission.job).length > 0) void this.#refuseUnlessResent(submission, reply);
    else this.#admit(withDefaults(submission), reply);
  }

  /** A job with mistakes may be stored already, and its caller must not take it for refused. */
  async #refuseUnlessResent(submission: CheckedSubmission, reply: Reply): Promise<void> {
    const { job, id } = submission;
    try {
      if ((await this.#deps.store.status.findInstance({ id })) === undefined) refuseMistakes(job);
      this.#admit({ ...submission, partition: this.#deps.ownership.require(job.node_group) }, reply);
    } catch (error) {
      reply(refusal(job.instance_id, toLtsError(error)));
    }
  }

  #admit(submission: CheckedSubmission, reply: Reply): void {
    const { job, bytes, fromFailStore, isNew, id, partition, now } = submission;
    const { groups, backlog } = this.#deps;
    const admit = toAdmit(job, id, bytes, partition, now, fromFailStore);
    countLateArrival(admit, job.trigger_time);
    if (isNew && job.warn_other_type) admit.sameTypeOnly = true;
    const group = groups.group(job.node_group, partition);
    if (isNew && this.#lacksKey(group, job))
      void this.#writer.refuseUnlessStored(group, admit, () => missingKey(admit), reply);
    else if (backlog.room(group) > 0 || isCleanUp(submission)) this.#write(group, job, admit, reply);
    else void this.#admitToFullBacklog(group, job, admit, reply);
  }

  /** Whether a job that only names its type would escape the limits of keys. A typed submitter has computed its own. */
  #lacksKey({ name, keyLimits }: GroupQueue, job: Job__Output): boolean {
    if (keyLimits === undefined || job.limit_key !== '' || job.whole_payload || job.same_type_only || job.root_run)
      return false;
    const hasLimits = Boolean(keyLimits.maxRunning ?? keyLimits.startsPerSecond ?? keyLimits.inOrder);
    return hasLimits && this.#deps.directory.ofGroup(name).declared.get(job.type || 'default')?.hasKey === true;
  }

  /** See `Admission.rerun`. Throws LtsError. */
  admitRerun(bytes: Buffer, { id, dueAt, waitsInLine }: NewRerun, reply: Reply): void {
    const { groups, ownership, backlog, checkId, clock } = this.#deps;
    const now = clock.now();
    const job = readJob(bytes, true);
    checkId(id, now);
    const partition = ownership.require(job.node_group);
    const admit: Admit = {
      ...toAdmit(job, id, bytes, partition, now, false),
      dueAt: dueAt + waitMsOf(job),
      clientId: false,
      replaceOnExist: false,
      waitsInLine: waitsInLine || undefined,
    };
    const group = groups.group(job.node_group, partition);
    if (backlog.room(group) <= 0) throw backlog.refusal(group);
    this.#write(group, job, admit, reply);
  }

  /** A full backlog still takes a job whose key has few runs, so that one tenant cannot shut out the others. */
  async #admitToFullBacklog(group: GroupQueue, job: Job__Output, admit: Admit, reply: Reply): Promise<void> {
    const { backlog } = this.#deps;
    const { limitKey } = admit.policy;
    const hasFewRuns =
      limitKey !== undefined && (await this.#smallKeys.mayAdd(group.name, limitKey).catch(() => false));
    if (hasFewRuns && this.#writer.isOpen(group) && backlog.hasReserve(group)) this.#write(group, job, admit, reply);
    else await this.#writer.refuseUnlessStored(group, admit, () => backlog.refusal(group), reply);
  }

  #write(group: GroupQueue, job: Job__Output, admit: Admit, reply: Reply): void {
    if (job.repeats === '') this.#writer.write(group, admit, reply);
    else void this.#writeWithEarlierState(group, job, admit, reply);
  }

  /** Stores a job with the state of the run that it repeats. During that read it counts against the backlog. */
  async #writeWithEarlierState(group: GroupQueue, job: Job__Output, admit: Admit, reply: Reply): Promise<void> {
    try {
      group.admitting++;
      const findings = await this.#knownResults.of(job).finally(() => group.admitting--);
      if (!this.#writer.isOpen(group)) throw this.#deps.ownership.notOwner(group.name);
      takeOver(admit, findings);
      this.#writer.write(group, admit, reply);
    } catch (error) {
      reply(refusal(admit.id, toLtsError(error)));
    }
  }
}

/** A cancel handler passes a full backlog, because the runs in it may wait for this handler. */
function isCleanUp({ job, isFromStored }: CheckedSubmission): boolean {
  return isFromStored && !job.root_run && job.task_id.startsWith(cleanUpPrefix);
}

function missingKey({ type, nodeGroup }: Admit): LtsError {
  return invalidField(
    'limit_key',
    `limit_key is missing; the jobs of type ${type} have a key, and group ${nodeGroup} limits each key, so give the one that the type would compute`,
  );
}
