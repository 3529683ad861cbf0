import type { Instance__Output } from '../../../../shared/grpc/generated/lts/v1/Instance.ts';
import type { RunMessage__Output } from '../../../../shared/grpc/generated/lts/v1/RunMessage.ts';
import { unreadMessages } from '../../../../shared/workflow/unread-messages.ts';
import { wholeJournal } from '../../../../shared/workflow/journal-chunks.ts';
import type { Wait__Output } from '../../../../shared/grpc/generated/lts/v1/Wait.ts';
import { decisionSignal, readDecision } from '../../../../shared/job/run-state.ts';
import { detailOfEntry, type JournalEntry, readJournal, stateOfEntry } from '../../../../shared/workflow/journal.ts';
import type { ListedStep } from '../../../../shared/workflow/list-steps.ts';
import { withItemSteps } from '../../../../shared/workflow/step-items.ts';
import { describeWait } from '../../output/describe-work.ts';
import { formatRecord, formatTime } from '../../output/output.ts';
import { readInstance } from '../../runs/instances.ts';
import type { Target } from '../../target.ts';
import { shellWord } from '../../../../shared/text/shell-word.ts';

type Entry = [name: string, value: string];

/** Maximum number of waiting steps that are described in full. */
const maxDescribedSteps = 10;

const oneLine = (text: string): string => text.replaceAll(/\s+/g, ' ').trim();

/** Words the decision in the result of an approval. Undefined if nobody has decided. */
export function decisionText(result: string): string | undefined {
  const { decision, by, at, comment } = readDecision(result) ?? {};
  return decision && `${decision}${by ? ` by ${by}` : ''} at ${at}${comment ? `: ${oneLine(comment)}` : ''}`;
}

/** Returns the question, deadline and decision of a wait, and the command that ends it. Other runs have none. */
export function waitEntries({ instance_id: id, job, state, due_at, message, run_state }: Instance__Output): Entry[] {
  if (!job?.wait) return [];
  const { approval, signal, text } = job.wait;
  const decision = approval ? decisionText(run_state?.signals[decisionSignal] ?? message) : undefined;
  const waits = state === 'INSTANCE_STATE_WAITING' && decision === undefined;
  const command = approval
    ? `lts step approve (or reject) ${id}`
    : signal && `lts job signal ${id} ${shellWord(signal)}`;
  return [
    ['question', oneLine(text)],
    ['deadline', waits ? formatTime(due_at) : ''],
    ['end it with', waits ? command : ''],
    ['decision', decision ?? ''],
  ];
}

function stepEntry(entry: JournalEntry, hasEnded: boolean): Entry {
  const state = hasEnded && entry.until !== undefined ? 'ABANDONED' : stateOfEntry(entry);
  const until = entry.until && !hasEnded ? ` until ${formatTime(entry.until)}` : '';
  const detail = (entry.receives && entry.until !== undefined ? 'the message ' : '') + oneLine(detailOfEntry(entry));
  return [`step ${entry.name}`, `${state}${until}${detail && `: ${detail}`}`];
}

/** The data of a durable run that is stored outside its instance. */
export interface DurableState {
  /** Long results of a journal beyond 64 KiB are truncated. */
  durable_steps?: JournalEntry[];
  unread_messages?: RunMessage__Output[];
}

export async function readDurableState(
  target: Target,
  { instance_id, run_state: state }: Instance__Output,
): Promise<DurableState> {
  if (!state) return {};
  const stored = readJournal(state.checkpoint);
  const journal =
    stored &&
    (await wholeJournal(
      stored,
      async (first, last) => (await target.call('JobService/ReadJournal', { instance_id, first, last })).chunks,
    ));
  const messages = await unreadMessages((request) => target.call('JobService/ListMessages', request), instance_id);
  return {
    ...(journal && { durable_steps: journal.entries }),
    ...(messages.length > 0 && { unread_messages: messages }),
  };
}

/** Returns the checkpoint or the durable steps, the signals and the unread messages of a run. */
export function stateEntries(
  { run_state: state, ended_at: endedAt }: Instance__Output,
  durable: DurableState,
): Entry[] {
  const steps = durable.durable_steps?.map((entry) => stepEntry(entry, endedAt > 0));
  const signals = Object.entries(state?.signals ?? {}).filter(([name]) => name !== decisionSignal);
  return [
    ...(steps ?? [['checkpoint', state?.checkpoint ?? ''] satisfies Entry]),
    ...signals.map(([name, value]): Entry => [`signal ${name}`, oneLine(value) || '(no value)']),
    ...(durable.unread_messages ?? []).map(({ name, value }): Entry => [
      `unread message ${name}`,
      oneLine(value) || '(no value)',
    ]),
    ['unseen signals', state?.unseen_signals.filter((name) => name !== decisionSignal).join(', ') ?? ''],
  ];
}

/** Returns the waits of a workflow by the names of their steps. */
export function waitsOfSteps({ job }: Instance__Output): Map<string, Wait__Output> {
  const steps = job?.workflow ? withItemSteps(job.workflow).steps : [];
  return new Map(steps.flatMap((step) => (step.job?.wait ? [[step.name, step.job.wait]] : [])));
}

/** Describes the steps of a workflow that are waits and have not ended, one record each. */
export async function describeWaitingSteps(
  target: Target,
  instance: Instance__Output,
  steps: readonly ListedStep[],
): Promise<string[]> {
  const waits = waitsOfSteps(instance);
  const waiting = steps.filter(({ name, state, instance_id: id }) => waits.has(name) && state === 'WAITING' && id);
  const records = waiting.slice(0, maxDescribedSteps).map(async ({ name, instance_id }) => {
    const run = await readInstance(target, { instance_id, task_id: '', node_group: instance.job?.node_group ?? '' });
    return formatRecord([
      ['step', name],
      ['does', run.job?.wait ? describeWait(run.job.wait) : ''],
      ...waitEntries(run),
    ]);
  });
  return Promise.all(records);
}
