import { type LtsError, toLtsError } from '../../../../../shared/errors/lts-error.ts';
import { encodeJob } from '../../../../../shared/grpc/codecs/job-codec.ts';
import type { Job__Output } from '../../../../../shared/grpc/generated/lts/v1/Job.ts';
import type { SubmitResult } from '../../../../../shared/grpc/generated/lts/v1/SubmitResult.ts';
import { readJob } from '../../../../../shared/job/read-job.ts';
import type { Clock } from '../../../../../shared/time/clock.ts';
import { batchOf } from '../../../../../shared/workflow/batches.ts';
import type { RunParts } from '../../complete/run-parts.ts';
import type { Ownership } from '../../ownership/ownership.ts';
import type { OwnedGroups } from '../../queue/owned-groups.ts';
import type { InstanceRow } from '../../../store/status-store.ts';
import type { Admit } from '../../../store/transitions.ts';
import type { AdmitWriter } from '../admit-writer.ts';
import { refusal, type Reply, withWarnings } from '../answers.ts';
import { batchIndexOf } from './batch-index.ts';
import { answerByName, inheritOrigin } from './batch-parts.ts';
import { earlySignal } from '../early-signals.ts';
import { PaddedParts } from './padded-parts.ts';
import { withKeyDepth } from './part-key.ts';
import { PolledParts } from './polled-parts.ts';
import { type KnownResults, type KnownResultStore, noFindings } from '../../history/known-result.ts';
import { takeOver } from '../../history/take-over.ts';
import { type CheckedSubmission, readSubmission, type SubmissionChecks } from '../submission.ts';
import { type Adder, toPart, toPartOf } from './to-part.ts';

export interface PartAdmissionDeps {
  groups: OwnedGroups;
  ownership: Ownership;
  store: KnownResultStore;
  clock: Clock;
  runParts: Pick<RunParts, 'added' | 'notStored' | 'hasRoom' | 'refusal'>;
}

/** A part, with the values that do not follow from its job. */
interface NewPart {
  job: Job__Output;
  bytes: Buffer;
  /** The run to which an operator adds it. Default: the attempt that its `parent` names. */
  adder?: Adder;
  /** Its id, if `PaddedParts` has chosen one. */
  id?: string | undefined;
}

/**
 * Admits parts. A part passes up to three reads of the store, each only if it needs it:
 * 1. A part from a worker that polls inherits some fields of its run (`polled-parts.ts`).
 * 2. A name such as 0012 may have an id from an earlier release (`padded-parts.ts`).
 * 3. A part of a rerun may keep an earlier result, and a wait may find that its signal has come already.
 */
export class PartAdmission {
  readonly #deps: PartAdmissionDeps;
  readonly #checks: SubmissionChecks;
  readonly #writer: AdmitWriter;
  readonly #knownResults: KnownResults;
  readonly #polledParts: PolledParts;
  readonly #paddedParts: PaddedParts;
  /** Admissions of parts that wait for a signal, from their search for an early one to their reply. */
  readonly #admittingWaits = new Set<Promise<void>>();

  constructor(deps: PartAdmissionDeps, checks: SubmissionChecks, writer: AdmitWriter, knownResults: KnownResults) {
    this.#deps = deps;
    this.#checks = checks;
    this.#writer = writer;
    this.#knownResults = knownResults;
    this.#polledParts = new PolledParts(deps.groups, deps.store);
    this.#paddedParts = new PaddedParts(deps);
  }

  /** Admits a part that an attempt adds. */
  admit(submission: CheckedSubmission, reply: Reply): void {
    const completed = this.#polledParts.complete(submission.job, submission.bytes);
    const adder = this.#deps.groups.executions.get(submission.job.parent?.instance_id ?? '');
    if (completed === undefined) return this.#chooseId(withKeyDepth(submission, adder?.policy.limitKey), reply);
    completed
      .then((bytes) => this.#chooseId(this.#checks.check(readSubmission(bytes, submission.fromFailStore)), reply))
      .catch((error: unknown) => reply(refusal(submission.id, toLtsError(error))));
  }

  /** See `Admission.addPartTo`. */
  addTo(run: InstanceRow, bytes: Buffer): Promise<SubmitResult> {
    const { root_run: root } = readJob(run.job ?? Buffer.alloc(0), true);
    const job = readJob(bytes, true);
    const scheduledAt = root?.scheduled_time ?? (run.scheduledAt || run.createdAt);
    const adder: Adder = { ...run, scheduledAt, policy: { limitKey: run.limitKey, open: 0 } };
    return new Promise((resolve) => this.#admitWait({ job, bytes, adder }, resolve));
  }

  /** See `Admission.waitsAdmitted`. */
  async waitsAdmitted(): Promise<void> {
    await Promise.all(this.#admittingWaits);
  }

  #chooseId({ job, bytes, partition, now }: CheckedSubmission, reply: Reply): void {
    const { ownership, groups, store, clock } = this.#deps;
    const attempt = job.parent && batchOf(job.parent) ? groups.executions.get(job.parent.instance_id) : undefined;
    // The index must be read before the attempt's first part is stored, so that it can tell new names from earlier ones.
    const chosenId = attempt
      ? batchIndexOf(store, attempt).then(() => this.#paddedParts.idOf(job))
      : this.#paddedParts.idOf(job);
    if (chosenId === undefined) return this.#admitWithId({ job, bytes }, partition, now, reply);
    chosenId
      .then((id) => this.#admitWithId({ job, bytes, id }, ownership.require(job.node_group), clock.now(), reply))
      .catch((error: unknown) => reply(refusal('', toLtsError(error))));
  }

  #admitWithId(part: NewPart, partition: number, now: number, reply: Reply): void {
    const { groups } = this.#deps;
    const { job, bytes, id } = part;
    if (job.parent) inheritOrigin(job.parent, groups.executions.get(job.parent.instance_id));
    if (job.wait?.signal) return this.#admitWait(part, reply);
    if (isOfRerun(job)) return void this.#admitAfterSearch(part, reply);
    const admit = toPart(job, bytes, partition, now, groups);
    admit.id = id ?? admit.id;
    this.#write(admit, reply);
  }

  #admitWait(part: NewPart, reply: Reply): void {
    const answered = new Promise<SubmitResult>((resolve) => void this.#admitAfterSearch(part, resolve));
    const admitting = answered.then((result) => {
      this.#admittingWaits.delete(admitting);
      reply(result);
    });
    this.#admittingWaits.add(admitting);
  }

  /** Admits a part with its result or state from an earlier run, or with its early signal. */
  async #admitAfterSearch({ job, bytes: given, adder, id }: NewPart, reply: Reply): Promise<void> {
    const { groups, ownership, store, clock } = this.#deps;
    try {
      const group = groups.groups.get(job.node_group);
      const findings = isOfRerun(job) ? await this.#knownResults.of(job) : noFindings;
      const { known, earlierWait, warnings, repeats } = findings;
      const bytes = repeats ? Buffer.concat([given, encodeJob({ repeats })]) : given;
      const result = known.kind === 'result' ? known.result : await earlySignal(store, job);
      // The group may have moved meanwhile, and the attempt may be over.
      if (group !== undefined && !this.#writer.isOpen(group)) throw ownership.notOwner(group.name);
      const now = clock.now();
      const partition = ownership.require(job.node_group);
      const admit = adder
        ? toPartOf(adder, job, bytes, partition, now, result)
        : toPart(job, bytes, partition, now, groups, result);
      admit.id = id ?? admit.id;
      takeOver(admit, findings);
      const attempt = groups.executions.get(job.parent?.instance_id ?? '');
      if (attempt && earlierWait > 0) attempt.reachedWait = Math.max(attempt.reachedWait ?? 0, earlierWait);
      this.#write(admit, withWarnings(warnings, reply));
    } catch (error) {
      reply(refusal('', toLtsError(error)));
    }
  }

  /** Parts count against the limit of their run, and not against the backlog: their run would wait for itself. */
  #write(admit: Admit, reply: Reply): void {
    const { groups, runParts } = this.#deps;
    const answer = batchOf(admit.policy) ? this.#batchReply(admit, reply) : reply;
    const hasRoom = runParts.hasRoom(admit);
    runParts.added(admit);
    const group = groups.group(admit.nodeGroup, admit.partition);
    if (hasRoom) return this.#writer.write(group, admit, answer);
    const refusalOf = (): LtsError => {
      runParts.notStored(admit);
      return runParts.refusal(admit);
    };
    void this.#writer.refuseUnlessStored(group, admit, refusalOf, answer);
  }

  /** Returns the reply for a part of a batch, which is identified by its name alone. */
  #batchReply(admit: Admit, reply: Reply): Reply {
    const { groups, store } = this.#deps;
    return (result) => {
      const attempt = groups.executions.get(admit.policy.parent ?? '');
      const refuse = (error: unknown): void => reply(refusal(admit.id, toLtsError(error)));
      answerByName(store, attempt, admit, result).then(reply, refuse);
    };
  }
}

function isOfRerun(job: Job__Output): boolean {
  return Boolean(job.parent?.repeats || job.repeats);
}
