import type { LtsError } from '../../../shared/errors/lts-error.ts';
import type { ChangeWorkflowRequest } from '../../../shared/grpc/generated/lts/v1/ChangeWorkflowRequest.ts';
import type { WorkflowChange } from '../../../shared/grpc/generated/lts/v1/WorkflowChange.ts';
import { flag, requestTime, text } from '../../../shared/job/field-checks.ts';
import { type ListedStep, listSteps } from '../../../shared/workflow/list-steps.ts';
import { stepNameCheck } from '../../../shared/workflow/workflow-fields.ts';
import type { PlanRow__Output } from '../../../shared/grpc/generated/lts/v1/PlanRow.ts';
import { type CallDeps, callOwner } from '../discover/call-owner.ts';
import { checkJobName, checkRequest, type JobName } from '../jobs/check-requests.ts';
import { readInstance } from '../jobs/wait-for-end.ts';
import type { Consent } from '../../../shared/errors/force-advice.ts';
import type { Moment } from '../../../shared/time/given-time.ts';

const consentFields = { force: flag, nothing_undone: flag };

/** Timeout of one call. The tracker reads all steps of the run for it. */
const callTimeoutMs = 10_000;

/** Options of `workflows.hold`. */
export interface HoldOptions {
  /** Time at which the run goes on by itself: milliseconds since 1970 UTC, or a Date. Default: only after `release`. */
  until?: number | Moment | undefined;
}

/** Options of `workflows.approve` and `workflows.reject`. */
export interface DecisionOptions {
  /** Name of the step that waits for the approval. Leave it out if the named run is the one that waits. */
  step?: string | undefined;
  /** Reason for the decision, for the result and the audit. Maximum 4,000 characters. */
  comment?: string | undefined;
}

/** Result of `workflows.retryStep`. It also fits code that expects no result. */
export type StepRetry = { plan: PlanRow__Output[] } & void;

/**
 * Reads the steps of workflow runs, and changes runs that have begun and not ended. Changes need the role `operate`. To
 * run steps of an ended run again, use `retry` of the client with `from_steps`. All methods throw LtsError:
 * INVALID_ARGUMENT, INSTANCE_NOT_FOUND, NOT_CHANGEABLE, NOT_PERMITTED, NO_TRACKER, OLDER_TRACKER.
 */
export class Workflows {
  readonly #deps: CallDeps;
  readonly #requireOpen: () => void;

  constructor(deps: CallDeps, requireOpen: () => void) {
    this.#deps = deps;
    this.#requireOpen = requireOpen;
  }

  /** Returns all steps of a run, each after those that it follows. A run that is no workflow has none. */
  async steps(run: JobName): Promise<ListedStep[]> {
    this.#requireOpen();
    return listSteps(
      (request) => callOwner(this.#deps, 'AdminService/ListInstances', request, callTimeoutMs),
      // Of several runs that have begun, this shows the newest.
      await readInstance(this.#deps, { ...checkJobName(run), prefer_begun: true }).catch((error: LtsError) =>
        error.reason === 'INVALID_ARGUMENT' ? readInstance(this.#deps, checkJobName(run)) : Promise.reject(error),
      ),
    );
  }

  /** Keeps further steps from starting. Running steps continue. */
  async hold(run: JobName, options: HoldOptions = {}): Promise<void> {
    const checked: ChangeWorkflowRequest = checkRequest(options, { until: requestTime });
    return this.#change(run, { ...checked, change: 'WORKFLOW_CHANGE_HOLD' });
  }

  /** Lets the steps of a held run begin again. */
  release(run: JobName): Promise<void> {
    return this.#change(run, { change: 'WORKFLOW_CHANGE_RELEASE' });
  }

  /**
   * Runs a failed step again, revokes an earlier decision about it, and returns the plan. The options are those
   * of `lts step retry`.
   */
  async retryStep(run: JobName, step: string, options: Consent & { dry_run?: boolean } = {}): Promise<StepRetry> {
    stepNameCheck(step, 'step');
    const { dry_run: isDryRun, ...checked }: typeof options = checkRequest(options, {
      ...consentFields,
      dry_run: flag,
    });
    const request = { ...checked, step, ...(await this.#find(run)) };
    const { plan } = await (isDryRun
      ? callOwner(this.#deps, 'JobService/PreviewStepRetry', request, callTimeoutMs)
      : this.#send({ ...request, change: 'WORKFLOW_CHANGE_RUN_STEP' }));
    return { plan } as StepRetry;
  }

  /** Marks a step that has failed or not begun as succeeded, without a result. */
  succeedStep(run: JobName, step: string, options: Consent = {}): Promise<void> {
    return this.#changeStep(run, 'WORKFLOW_CHANGE_STEP_SUCCEEDED', step, options);
  }

  /** Skips a step that has failed or not begun, and the steps that need its success. */
  skipStep(run: JobName, step: string, options: Consent = {}): Promise<void> {
    return this.#changeStep(run, 'WORKFLOW_CHANGE_SKIP_STEP', step, options);
  }

  /** Lets a wait for an approval succeed. The first decision stays, and none is accepted after the deadline. */
  approve(run: JobName, options: DecisionOptions = {}): Promise<void> {
    return this.#decide(run, 'WORKFLOW_CHANGE_APPROVE', options);
  }

  /** Lets a wait for an approval fail. The first decision stays, and none is accepted after the deadline. */
  reject(run: JobName, options: DecisionOptions = {}): Promise<void> {
    return this.#decide(run, 'WORKFLOW_CHANGE_REJECT', options);
  }

  async #decide(run: JobName, change: WorkflowChange, options: DecisionOptions): Promise<void> {
    const checked: ChangeWorkflowRequest = checkRequest(options, { step: stepNameCheck, comment: text(4_000) });
    return this.#change(run, { ...checked, change });
  }

  async #changeStep(run: JobName, change: WorkflowChange, step: string, options: object): Promise<void> {
    stepNameCheck(step, 'step');
    return this.#change(run, { ...checkRequest(options, consentFields), change, step });
  }

  async #change(run: JobName, change: ChangeWorkflowRequest): Promise<void> {
    await this.#send({ ...change, ...(await this.#find(run)) });
  }

  async #find(run: JobName): Promise<{ instance_id: string; node_group: string }> {
    this.#requireOpen();
    const { instance_id: id, job } = await readInstance(this.#deps, {
      ...checkJobName(run),
      without_payload: true,
      prefer_begun: true,
    });
    return { instance_id: id, node_group: job?.node_group ?? '' };
  }

  async #send(request: ChangeWorkflowRequest): Promise<{ plan: PlanRow__Output[] }> {
    const reply = await callOwner(this.#deps, 'JobService/ChangeWorkflow', request, callTimeoutMs);
    for (const warning of reply.warnings) this.#deps.warn?.(warning);
    return reply;
  }
}
