/** Reads the ends of the logs of a workflow's steps, of their parts, and of the jobs that they are in other groups. */
import type { Job } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import { onlyStepElsewhere } from '../../../../shared/workflow/step-elsewhere.ts';
import { call } from '../state/call.ts';
import { type LogLine, num, type Run } from '../state/calls.ts';
import { now } from '../state/time.ts';

/** Maximum number of runs that are read, and of the lines of each. */
const [maxRuns, maxLines] = [100, 200];
/** Time after the end of a run in which its last lines may still arrive. */
const lateLinesMs = 5_000;

export interface StepLine {
  line: LogLine;
  /** Name of the step, followed by those of its parts. */
  path: string;
}

interface Read {
  lines: readonly LogLine[];
  isCut: boolean;
  parts: readonly Run[];
}

/** Reads logs again and again. Those of runs that had ended before are kept. */
export class StepLogReader {
  readonly #ended = new Map<string, Read>();

  /** Returns the lines in the order of time, and whether there are more. Rejects if a call fails. */
  async read(steps: readonly Run[]): Promise<{ lines: StepLine[]; isCut: boolean }> {
    const isBad = ({ state }: Run): number =>
      Number(state === 'INSTANCE_STATE_FAILED' || state === 'INSTANCE_STATE_LOST');
    const failedFirst = (runs: readonly Run[]): Run[] => runs.toSorted((a, b) => isBad(b) - isBad(a));
    const queue = failedFirst(steps).map((run) => ({ run, path: run.job?.task_id ?? '' }));
    const found = { lines: [] as StepLine[], isCut: false };
    // The loop also visits the parts that it adds.
    for (const [index, { run, path }] of queue.entries()) {
      if (index === maxRuns) break;
      const { lines, isCut, parts } = await this.#readOne(run);
      found.lines.push(...lines.map((line) => ({ line, path })));
      found.isCut ||= isCut;
      for (const part of failedFirst(parts))
        queue.push({ run: part, path: part.parent === undefined ? path : `${path}/${part.job?.task_id}` });
    }
    found.lines.sort((a, b) => num(a.line.at) - num(b.line.at));
    return { ...found, isCut: found.isCut || queue.length > maxRuns };
  }

  async #readOne(run: Run): Promise<Read> {
    const id = run.instance_id ?? '';
    const known = this.#ended.get(id);
    if (known !== undefined) return known;
    const [log, parts] = await Promise.all([
      call('AdminService/ListLogs', { instance_id: id, page_size: maxLines, last: maxLines }),
      partsOf(run),
    ]);
    const read = { lines: log.lines ?? [], isCut: Boolean(log.start_token || log.next_page_token), parts };
    if (num(run.ended_at) > 0 && now.value - num(run.ended_at) > lateLinesMs) this.#ended.set(id, read);
    return read;
  }
}

/** Returns the parts of a run, or the job in another group for which it stands. */
async function partsOf({ instance_id: id = '', parent = id, job }: Run): Promise<readonly Run[]> {
  const { instances = [] } = await call('AdminService/ListInstances', { parent: id, page_size: maxRuns });
  if (instances.length > 0 || job?.type !== 'lts.workflow') return instances;
  const { instance } = await call('AdminService/GetInstance', { instance_id: id, without_payload: true });
  const step = onlyStepElsewhere((instance?.job ?? {}) as Job);
  if (step === undefined) return [];
  const there = { node_group: step.job?.node_group ?? '', task_id: `${parent}/${step.name}`, page_size: 1 };
  // The user may have no role in that group.
  return (await call('AdminService/ListInstances', there).catch(() => undefined))?.instances ?? [];
}
