import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { ServiceProcess } from '../../kit/service-process.ts';

const mebibyte = 1024 * 1024;
const folder = mkdtempSync(join(tmpdir(), 'lts-scripts-'));
let suite: ServiceProcess;
let agent: ServiceProcess;
let env: Record<string, string>;

beforeAll(async () => {
  const free = '127.0.0.1:0';
  const addresses = ['--listen', free, '--tracker-listen', free, '--console-listen', 'none'];
  suite = new ServiceProcess(['standalone', ...addresses, '--data-dir', join(folder, 'suite')]);
  env = { LTS_TARGET: await suite.address() };
  const tracker = /job tracker \(workers\) +(\S+)\n/;
  await suite.says(tracker);
  const trackers = tracker.exec(suite.output)?.[1] ?? '';
  const lists = ['--allow-programs', 'sh,true', '--shutdown-grace', '0s', '--data-dir', join(folder, 'agent')];
  const args = ['agent', '--group', 'ops', '--trackers', trackers, '--work-threads', '8', ...lists];
  // Scripts inherit TMPDIR. It tells their files and processes from those of other tests.
  agent = new ServiceProcess(args, { TMPDIR: folder });
  await agent.says('"stream":"Work"');
});

afterAll(async () => {
  await agent.stop();
  await suite.stop();
  rmSync(folder, { recursive: true, force: true });
});

/** Most memory that the agent has ever had. */
function peakBytes(): number {
  return Number(/^VmHWM:\s+(\d+)/m.exec(readFileSync(`/proc/${agent.pid}/status`, 'utf8'))?.[1]) * 1024;
}

/** Processes that a script has started and that are alive. */
function leftOver(): string[] {
  return readdirSync('/proc').filter((pid) => {
    try {
      const environment = /^\d+$/.test(pid) ? readFileSync(`/proc/${pid}/environ`, 'latin1') : '';
      return environment.includes('JOB_RUN=') && environment.includes(`TMPDIR=${folder}`);
    } catch {
      return false;
    }
  });
}

async function submit(taskId: string, text: string): Promise<{ state: string; message: string }> {
  writeFileSync(join(folder, taskId), text);
  const words = ['--task-id', taskId, '--group', 'ops', '--script', join(folder, taskId), '--wait', '-o', 'json'];
  const { out } = await lts(['job', 'submit', ...words], { env });
  return JSON.parse(out) as { state: string; message: string };
}

describe('an agent', () => {
  it('runs 10,000 short scripts, and leaves nothing behind', async () => {
    const count = 10_000;
    const jobs = Array.from({ length: count }, (_, at) => ({
      ...{ task_id: `short-${at}`, node_group: 'ops' },
      script: at % 10 === 0 ? { program: 'sh', text: 'echo $JOB_TASK_ID' } : { program: 'true' },
    }));
    writeFileSync(join(folder, 'jobs.jsonl'), jobs.map((job) => JSON.stringify(job)).join('\n'));
    const { code } = await lts(['job', 'submit', '--file', join(folder, 'jobs.jsonl')], { env });
    expect(code).toBe(0);
    await eventually(
      async () => {
        const { out } = await lts(['queue', 'list', '--group', 'ops', '-o', 'json'], { env });
        const [queue] = JSON.parse(out) as { waiting: number; ready: number; executing: number }[];
        return queue !== undefined && queue.waiting + queue.ready + queue.executing === 0;
      },
      { timeoutMs: 1_500_000, everyMs: 1_000 },
    );
    const failed = await lts(['job', 'list', '--group', 'ops', '--state', 'FAILED,LOST', '-o', 'json'], { env });
    expect(JSON.parse(failed.out)).toEqual([]);
    expect(leftOver()).toEqual([]);
    expect(readdirSync(folder).filter((name) => name.startsWith('lts-script-'))).toEqual([]);
  });

  it('takes little memory for 1 GB of output, in long lines, in short ones and in none', async () => {
    const before = peakBytes();
    const big = 'head -c 1000000000 /dev/zero | tr "\\0" x; echo; echo end';
    expect(await submit('one-line', big)).toMatchObject({ state: 'INSTANCE_STATE_SUCCEEDED', message: 'end' });
    const lines = 'yes "a line of output" | head -c 1000000000; echo; echo end';
    expect(await submit('many-lines', lines)).toMatchObject({ state: 'INSTANCE_STATE_SUCCEEDED', message: 'end' });
    expect(peakBytes() - before).toBeLessThan(200 * mebibyte);
  });

  it('keeps up with 10,000 lines a second', async () => {
    const text = 'for s in 1 2 3 4 5; do seq 1 10000; sleep 1; done; echo end';
    expect(await submit('fast', text)).toMatchObject({ state: 'INSTANCE_STATE_SUCCEEDED', message: 'end' });
    const { out } = await lts(['job', 'logs', '--task-id', 'fast', '--group', 'ops'], { env });
    expect(out).toMatch(/ 1\n[\s\S]* 10000\n.* [23]\d{4} lines were dropped up to here[\s\S]*end\n$/);
  });

  it('ends a script that forks and ignores signals', async () => {
    const text = `trap '' TERM INT HUP
      for i in 1 2 3; do setsid sh -c "trap '' TERM; while :; do sleep 100; done" & done
      while :; do sleep 100; done`;
    writeFileSync(join(folder, 'stubborn'), text);
    const words = ['--task-id', 'stubborn', '--group', 'ops', '--script', join(folder, 'stubborn')];
    await lts(['job', 'submit', ...words, '--timeout-run', '2s', '--wait'], { env });
    expect(leftOver()).toEqual([]);
  });

  it('takes its scripts along when it stops', async () => {
    const words = ['--task-id', 'goes-on', '--group', 'ops', '--script', join(folder, 'stubborn')];
    await lts(['job', 'submit', ...words], { env });
    await eventually(() => leftOver().length > 0);
    expect(await agent.stop()).toBe(0);
    expect(leftOver()).toEqual([]);
  });
});
