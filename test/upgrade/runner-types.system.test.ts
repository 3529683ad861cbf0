// System parts: none.
// Users build these values by hand in their tests, as they could in 0.24.0. Never edit this file: if it no longer
// compiles, their tests do not either. New data must be optional, and a new ability an option or a function of its own.
import { expect, it } from 'vitest';
import type {
  DurableContext,
  EndedParts,
  PartResult,
  RunnerContext,
  RunnerJob,
  StepContext,
} from '../../services/task-tracker/index.js';

const job: RunnerJob = {
  taskId: 'order-17',
  nodeGroup: 'shop',
  type: 'bill',
  payload: Buffer.from('17'),
  contentType: 'application/json',
  extParams: { region: 'north' },
  priority: 100,
  maxRetryTimes: 0,
  executionTimeoutMs: 0,
  submitNodeGroup: '',
  text: () => '17',
  json: <T>() => 17 as T,
};

const partResult: PartResult = { name: 'a', instanceId: 'part-1', succeeded: true, result: 'done', truncated: false };

const endedParts: EndedParts = {
  failed: 0,
  async *results() {
    yield partResult;
  },
};

const stepContext: StepContext = { key: 'key-1', signal: new AbortController().signal };

const runnerContext: RunnerContext = {
  job,
  signal: new AbortController().signal,
  log: { debug: () => {}, info: () => {}, warn: () => {}, error: () => {} },
  progress: (_fraction: number, _text?: string) => {},
  now: () => 0,
  instanceId: 'run-1',
  attempt: 1,
  scheduledTime: new Date(0),
  scheduled: false,
  rootTaskId: 'order-17',
  fencingToken: 1,
  retryTimes: 0,
  inputs: {},
  truncatedInputs: [],
  shard: { index: 0, count: 1, parameter: '' },
  runParts: async (_name: string, _parts) => endedParts,
  addParts: async (_parts) => 1,
  waitForParts: async () => endedParts,
  checkpoint: undefined,
  save: async (_value: unknown) => {},
  restKey: async (_delay: number | string) => {},
  signals: {},
  namespace: '',
  mastership: { master: false, nodeId: '', token: 0 },
};

const durableContext: DurableContext = {
  job,
  signal: new AbortController().signal,
  log: { debug: () => {}, info: () => {}, warn: () => {}, error: () => {} },
  progress: (_fraction: number, _text?: string) => {},
  now: () => 0,
  instanceId: 'run-2',
  attempt: 1,
  scheduledTime: new Date(0),
  scheduled: false,
  rootTaskId: 'order-17',
  fencingToken: 1,
  retryTimes: 0,
  inputs: {},
  truncatedInputs: [],
  shard: { index: 0, count: 1, parameter: '' },
  runParts: async (_name: string, _parts) => endedParts,
  addParts: async (_parts) => 1,
  waitForParts: async () => endedParts,
  restKey: async (_delay: number | string) => {},
  namespace: '',
  mastership: { master: false, nodeId: '', token: 0 },
  step: async (_name: string, work) => (await work(stepContext)) as never,
  sleep: async (_name: string, _until) => {},
  waitFor: async (_name: string, _signals) => undefined,
  receive: async <Name extends string>(_name: string, messages: Name | readonly Name[]) => ({
    name: [messages].flat()[0] as Name,
    value: 'tea',
    id: 'message-1',
  }),
};

// The build checks the types. This test passes the values to a runner, as the test of a user does.
it('a runner accepts the contexts that were built by hand for 0.24.0', async () => {
  const runner = async ({ job, runParts }: Pick<RunnerContext, 'job' | 'runParts'>): Promise<string[]> => {
    const lines: string[] = [];
    for await (const part of (await runParts('invoices', [{ name: 'a' }])).results())
      lines.push(`${job.taskId} ${part.name} ${part.result}`);
    return lines;
  };
  expect(await runner(runnerContext)).toEqual(['order-17 a done']);
  expect(await runner(durableContext)).toEqual(['order-17 a done']);
  expect(await durableContext.step('charge', ({ key }) => key)).toBe('key-1');
});
