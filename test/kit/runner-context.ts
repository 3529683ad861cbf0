import type { RunnerContext, RunnerJob } from '../../services/task-tracker/index.ts';
import { DecodedJob } from '../../services/task-tracker/run/decoded-job.ts';
import type { Job } from '../../shared/grpc/generated/lts/v1/Job.ts';
import { encodeJob } from '../../shared/grpc/codecs/job-codec.ts';
import { newId } from '../../shared/ids.ts';
import { checkJob } from '../../shared/job/check-job.ts';

/** The context of one run, whose log lines can be read. */
export interface TestContext extends RunnerContext {
  /** Level and text of each line. */
  readonly lines: string[];
  abort(reason: Error): void;
}

/** Makes the context of a first attempt of this job. */
export function contextOf(job: Job): TestContext {
  const decoded: RunnerJob & { shard: RunnerContext['shard'] } = new DecodedJob(
    encodeJob(checkJob({ task_id: 't', node_group: 'g', ...job })),
  );
  const controller = new AbortController();
  const lines: string[] = [];
  const write =
    (level: string) =>
    (text: string): void =>
      void lines.push(`${level} ${text}`);
  const unused = (): never => {
    throw new Error('the test has no cluster');
  };
  return {
    job: decoded,
    signal: controller.signal,
    log: { debug: write('debug'), info: write('info'), warn: write('warn'), error: write('error') },
    markDone: () => undefined,
    progress: () => undefined,
    instanceId: newId(),
    attempt: 1,
    now: () => 1_700_000_000_000,
    scheduledTime: new Date(1_700_000_000_000),
    scheduled: false,
    rootTaskId: decoded.taskId,
    fencingToken: 7,
    retryTimes: 0,
    shard: decoded.shard,
    inputs: {},
    truncatedInputs: [],
    checkpoint: undefined,
    emit: unused,
    save: unused,
    restKey: unused,
    signals: {},
    runPart: unused,
    runParts: unused,
    addParts: unused,
    namespace: '',
    mastership: { master: false, nodeId: '', token: 0 },
    lines,
    abort: (reason) => controller.abort(reason),
  };
}
