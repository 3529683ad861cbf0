// Cases in which network and server work.
import { appendFileSync } from 'node:fs';
import { expect } from 'vitest';
import { type Runner, TaskTracker } from '../../../../services/task-tracker/index.ts';
import { cutMark, sizedMark } from '../../../../shared/text/truncated.ts';
import type { Case } from './case.ts';
import type { Stage } from './stage.ts';

const retry = { max_retry_times: 1, retry_policy: { delay: 1 } };
const text = 'grüße 日本 🙂 "a"\\\n';
const echoed = (payload: string | Buffer): string => `SUCCEEDED: ${Buffer.from(payload).toString('hex')}`;
const good = { do: 'return', text: 'good' };
const bad = { do: 'fail', text: 'bad' };

async function runPeriod(stage: Stage): Promise<void> {
  const schedule = { cron_expression: '0 3 1 1 *', time_zone: 'Europe/Berlin' };
  await stage.submit('bills', { do: 'period' }, { ...schedule, data_period: { unit: 'MONTH' } });
  const name = ['--task-id', 'bills', '--group', stage.group];
  await stage.server.lts('schedule', 'trigger', ...name, '--at', '2026-01-01T03:00:00+01:00');
  const bounds = ['2025-12-01T00:00+01:00', '2026-01-01T00:00+01:00'].map((at) => Date.parse(at));
  expect(await stage.ended('bills')).toBe(`SUCCEEDED: ${bounds.join(' ')} 2025-12-01`);
}

/** A newer worker of Node.js reads the payloads that the library's typed job refuses. */
async function runUnreadable(stage: Stage): Promise<void> {
  const fields = { type: 'count', on_worker_loss: 'FAIL' } as const;
  expect(await stage.run('readable', { count: 3 }, fields)).toMatch(/^SUCCEEDED: .*counted/);
  expect(await stage.run('alone', { count: 'many' }, fields)).toMatch(/^FAILED/);
  expect(await stage.get('alone')).toMatchObject({ attempt: 1, end_cause: 'END_CAUSE_UNREADABLE_PAYLOAD' });
  const count: Runner = ({ job, attempt }) => {
    appendFileSync(stage.effectsFile, `done ${job.taskId} ${attempt}\n`);
    return 'read';
  };
  const trackers = [stage.server.addresses.stream];
  const newer = new TaskTracker({ trackers, nodeGroup: stage.group, runners: { count }, dataDir: false });
  await newer.start();
  try {
    expect(await stage.run('joined', {}, { ...fields, placement: { nodes: [newer.nodeId], only_nodes: true } })).toBe(
      'SUCCEEDED: read',
    );
    const [first] = await stage.client.attempts(stage.nameOf('alone'));
    const placement = { nodes: [first?.task_tracker ?? ''], wait: true };
    expect(await stage.run('moved', { count: 'many' }, { ...fields, placement })).toBe('SUCCEEDED: read');
    expect(await stage.get('moved')).toMatchObject({ attempt: 2, retry_times: 0 });
  } finally {
    await newer.drain(0);
  }
}

export const runnerCases: readonly Case[] = [
  { name: 'a payload that a typed job cannot read goes to a newer worker', needs: ['typed'], play: runUnreadable },
  {
    name: 'payloads and results arrive exactly',
    play: async (stage) => {
      const bytes = Buffer.from(Array.from({ length: 256 }, (_, byte) => byte));
      for (const payload of [bytes, '', text])
        expect(await stage.run(`echo-${payload.length}`, {}, { type: 'echo', payload })).toBe(echoed(payload));
      expect(await stage.run('text', { do: 'return', text })).toBe(`SUCCEEDED: ${text}`);
      expect(await stage.run('null', { do: 'return' })).toBe('SUCCEEDED: ');
    },
  },
  {
    name: 'an error uses a retry, and neither a huge one nor a crash ends the worker',
    play: async (stage) => {
      expect(await stage.run('throws', { do: 'throw', text: 'oh no', count: 1 }, retry)).toMatch(/^FAILED: .*oh no/);
      expect(stage.count('start', 'throws')).toBe(2);
      expect(await stage.run('huge', { do: 'throw', text: '日', count: 4_000_000 })).toMatch(/^FAILED: .*日{100}/);
      expect(await stage.run('crashes', { do: 'crash' })).toMatch(/^FAILED/);
    },
  },
  {
    name: 'a runner can refuse a retry, or ask for one',
    needs: ['outcomes'],
    play: async (stage) => {
      expect(await stage.run('fails', bad, retry)).toMatch(/^FAILED: .*bad/);
      expect(stage.count('start', 'fails')).toBe(1);
      const slow = { ...retry, retry_policy: { delay: 3_600_000 } };
      expect(await stage.run('later', { do: 'later' }, slow)).toBe('SUCCEEDED: again');
    },
  },
  {
    name: 'a checkpoint outlasts a sleep',
    needs: ['checkpoints'],
    play: async (stage) => expect(await stage.run('saves', { do: 'save', text })).toBe(`SUCCEEDED: ${text}`),
  },
  {
    name: 'a step fails only if it reads a truncated result',
    needs: ['inputs'],
    play: async (stage) => {
      const readable = { whole: '1', teaser: `1 2${cutMark}`, error: `1 2${sizedMark(70_000, 'error')}` };
      const cut = { sized: sizedMark(70_000), unsized: sizedMark(undefined), bare: '€'.repeat(21_840) + cutMark };
      const read = (step: string): Promise<string> =>
        stage.run(`reads-${step}`, { do: 'input', text: step }, { inputs: { ...readable, ...cut } });
      for (const [step, input] of Object.entries(readable)) expect(await read(step)).toBe(`SUCCEEDED: ${input}`);
      for (const step of Object.keys(cut))
        expect(await read(step)).toMatch(new RegExp(`^FAILED.* step ${step} .*truncated`));
    },
  },
  {
    name: 'a cancel stops the runner',
    play: async (stage) => {
      await stage.begin('cancelled');
      await stage.client.cancel(stage.nameOf('cancelled'));
      expect(await stage.ended('cancelled')).toMatch(/^CANCELLED/);
      await stage.silent('cancelled');
    },
  },
  {
    name: 'a time limit stops the runner before its retry',
    play: async (stage) => {
      expect(await stage.run('late', { do: 'hold' }, { ...retry, execution_timeout: 500 })).toMatch(
        /^FAILED.*timed out/,
      );
      await stage.silent('late');
    },
  },
  {
    name: 'jobs run side by side, and each of many runs once',
    needs: ['slots'],
    play: async (stage) => {
      await stage.begin('beside');
      const ends = await Promise.all(Array.from({ length: 20 }, (_, n) => stage.run(`many-${n}`, good)));
      expect(new Set(ends)).toEqual(new Set(['SUCCEEDED: good']));
      stage.release('beside');
      expect(await stage.ended('beside')).toBe('SUCCEEDED: released');
    },
  },
  {
    name: 'a submitted text arrives exactly',
    needs: ['submit'],
    play: async (stage) => {
      await stage.submitByProgram('sent', `"type":"echo","payload":${JSON.stringify(text)}`);
      expect(await stage.ended('sent')).toBe(echoed(text));
    },
  },
  {
    name: 'submitted JSON keeps its numbers and its order',
    needs: ['json-jobs'],
    play: async (stage) => {
      const json = '{"p":1.0,"10":1,"2":1180591620717411303424}';
      await stage.submitByProgram('json', `"type":"echo","payload_json":${json}`);
      expect(await stage.ended('json')).toBe(echoed(json));
    },
  },
  {
    name: 'the text of a step stays text',
    needs: ['json-jobs'],
    play: async (stage) => {
      const steps = [{ name: 'a', job: { type: 'echo', payload: 'Berlin' } }];
      await stage.submitByProgram('flow', `"delay":"1h","workflow":${JSON.stringify({ steps })}`);
      expect(String((await stage.get('flow')).job?.workflow?.steps[0]?.job?.payload)).toBe('Berlin');
    },
  },
  {
    name: 'a run waits for its parts without a slot, and fails for those that it has not seen fail',
    needs: ['parts'],
    setup: { slots: 1 },
    play: async (stage) => {
      await stage.server.lts('queue', 'limit', stage.group, '--max-running', '1');
      const seen = await stage.run('waits', { do: 'parts', parts: { a: good, b: bad }, wait: true });
      expect(seen).toBe('SUCCEEDED: a=good,b=bad');
      expect(await stage.run('leaves', { do: 'parts', parts: { c: good, d: good } })).toBe('SUCCEEDED: added');
      stage.overrule('unseen');
      expect(await stage.run('unseen', { do: 'parts', parts: { e: bad } })).toBe('FAILED: 1 part did not succeed');
      expect(['a', 'c', 'd'].map((part) => stage.count('done', part))).toEqual([1, 1, 1]);
    },
  },
  {
    name: 'parts keep their key and its limit under a run with that key',
    needs: ['batches', 'slots'],
    setup: { slots: 4 },
    play: async (stage) => {
      await stage.client.limits.setGroup({ node_group: stage.group, key_max_running: 1 });
      await stage.submit('document', { do: 'keyed', text: 'acme\nacme', count: 0 }, { limit_key: 'acme' });
      await stage.ticks('keyed-0', 5);
      expect(stage.count('start', 'keyed-1')).toBe(0);
      for (const part of ['keyed-0', 'keyed-1']) stage.release(part);
      expect([await stage.ended('document'), stage.count('done', 'keyed-1')]).toEqual(['SUCCEEDED: ended', 1]);
      expect(await stage.client.logs(await stage.get('document'))).toEqual([]);
    },
  },
  {
    name: 'a run gets the bounds of its period',
    needs: ['periods'],
    play: runPeriod,
  },
];
