/* The results of a run's durable steps, as its handler gets them. */
import {
  batchWaitPrefix,
  type JournalEntry,
  jsonOfEntry,
  partsWaitPrefix,
  readJournal,
  stateOfEntry,
} from '../../../../shared/workflow/journal.ts';
import { wholeJournal } from '../../../../shared/workflow/journal-chunks.ts';
import { maxInputBytes } from '../../../../shared/workflow/step-inputs.ts';
import { chunkBytesOf, journalOf } from '../../core/queue/stored-journal.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';

type Run = Pick<InstanceRow, 'id' | 'runState'>;

/** Size of a journal from which only its short results are read. */
const maxReadBytes = 32 * 1024 * 1024;
/** Maximum number of names in `omitted_steps`. */
const maxOmittedSteps = 1_000;
/** Room for the names and the punctuation of the added members. */
const frameBytes = 100;

/**
 * Returns the JSON of `facts` with the members `steps`, `omitted_steps`, and `step_kinds`, by which Node.js restores values
 * such as dates. It fits into the inputs of a job. Each result is a text with its JSON, since parsing could round a number.
 */
export async function withStepResults(store: WithStatus<'listChunks'>, run: Run, facts: object): Promise<string> {
  const head = JSON.stringify(facts).slice(0, -1);
  const steps = (await entriesOf(store, run)).filter(isSucceededStep).map((entry) => {
    const name = JSON.stringify(entry.name);
    const result = `${name}:${JSON.stringify(jsonOfEntry(entry))}`;
    const kinds = entry.kinds === undefined ? '' : `${name}:${JSON.stringify(entry.kinds)}`;
    const isWhole = entry.chunk === undefined && typeof entry.kinds !== 'number';
    return { name, result, kinds, bytes: isWhole ? Buffer.byteLength(result + kinds) + 2 : Infinity };
  });
  const kept = new Set(steps);
  const omitted: string[] = [];
  let room = maxInputBytes - Buffer.byteLength(head) - frameBytes;
  for (const { bytes } of steps) room -= Number.isFinite(bytes) ? bytes : 0;
  for (const step of steps.toSorted((a, b) => b.bytes - a.bytes || 0)) {
    if (room >= 0 && Number.isFinite(step.bytes)) break;
    kept.delete(step);
    if (Number.isFinite(step.bytes)) room += step.bytes;
    if (omitted.length < maxOmittedSteps && omitted.push(step.name)) room -= Buffer.byteLength(step.name) + 1;
  }
  const kinds = [...kept].flatMap((step) => step.kinds || []);
  const members = [
    `"steps":{${Array.from(kept, ({ result }) => result).join(',')}}`,
    ...(kinds.length > 0 ? [`"step_kinds":{${kinds.join(',')}}`] : []),
    ...(omitted.length > 0 ? [`"omitted_steps":[${omitted.join(',')}]`] : []),
  ];
  return `${head},${members.join(',')}}`;
}

async function entriesOf(store: WithStatus<'listChunks'>, run: Run): Promise<JournalEntry[]> {
  const stored = readJournal(run.runState?.checkpoint);
  const journal =
    stored && chunkBytesOf(run) <= maxReadBytes
      ? await wholeJournal(stored, (first, last) => store.status.listChunks(run.id, first, last, true))
      : await journalOf(store, run);
  return journal?.entries ?? [];
}

/** Sleeps, waits and the waits for parts are entries too. */
function isSucceededStep(entry: JournalEntry): boolean {
  const isWait =
    entry.signals !== undefined || [batchWaitPrefix, partsWaitPrefix].some((each) => entry.name.startsWith(each));
  return !isWait && stateOfEntry(entry) === 'SUCCEEDED';
}
