import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Instance, JobClient, NewJob } from '../../../../services/job-client/index.ts';
import { TaskTracker } from '../../../../services/task-tracker/index.ts';
import { systemClock } from '../../../../shared/time/clock.ts';
import { eventually } from '../../../kit/eventually.ts';
import type { Ability, Library, Setup } from './case.ts';
import { FaultyProxy } from './faulty-proxy.ts';
import { HostName } from './host-name.ts';
import type { Server } from './server.ts';

/** One line of the effects file. */
interface Effect {
  event: string;
  task: string;
  attempt: number;
}

const hasEnded = (child: ChildProcess): boolean => child.exitCode !== null || child.signalCode !== null;

/** A group with one worker of the library, its effects file and its proxy. Runs are named by their task id. */
export class Stage {
  readonly proxy = new FaultyProxy();
  readonly server: Server;
  readonly group: string;
  readonly effectsFile: string;
  readonly hostName: HostName | undefined;
  /** The end of what the programs have printed. */
  output = '';
  readonly #library: Library;
  readonly #setup: Setup;
  /** Tasks whose runner returns a result that must not count. */
  readonly #overruled = new Set<string>();
  /** Tasks with a second run, whose attempts count from 1 again. */
  readonly #rerun = new Set<string>();
  readonly #children: ChildProcess[] = [];
  #worker: ChildProcess | undefined;
  #address = '';
  #probes = 0;

  constructor(library: Library, server: Server, group: string, setup: Setup) {
    this.#library = library;
    this.#setup = setup;
    this.server = server;
    this.group = group;
    this.effectsFile = join(server.folder, group);
    this.hostName = setup.hasHostName ? new HostName(this.effectsFile) : undefined;
  }

  get client(): JobClient {
    return this.server.client;
  }

  async start(): Promise<void> {
    const { transport } = this.#library;
    const target = this.server.addresses[transport === 'stream' && this.#setup.usesGateway ? 'grpc' : transport];
    const numeric = this.#setup.hasProxy ? await this.proxy.start(target, transport !== 'json') : target;
    const address = (await this.hostName?.start(numeric)) ?? numeric;
    this.#address = transport === 'json' ? `${this.server.access ? 'https' : 'http'}://${address}` : address;
    writeFileSync(this.effectsFile, '');
    if (!this.#setup.startsWorkerLater) this.startWorker();
  }

  has(ability: Ability): boolean {
    return this.#library.abilities.includes(ability);
  }

  close(): void {
    for (const child of this.#children.splice(0)) if (!hasEnded(child)) process.kill(-Number(child.pid), 'SIGKILL');
    this.proxy.close();
  }

  startWorker(): void {
    this.#worker = this.#spawn('work');
  }

  /** Signals the worker or its whole process group, and resolves when it has ended. */
  async stopWorker(signal: NodeJS.Signals, { wholeGroup = false } = {}): Promise<void> {
    const worker = this.#worker;
    if (!worker?.pid) throw new Error('no worker runs');
    this.#worker = undefined;
    process.kill(wholeGroup ? -worker.pid : worker.pid, signal);
    await this.until(() => hasEnded(worker));
  }

  /** Submits a job with the library. `members` is JSON text, so that numbers keep their form. */
  async submitByProgram(task: string, members: string, { exitCode = 0 } = {}): Promise<void> {
    await this.#runProgram('submit', `{"task_id":"${task}","node_group":"${this.group}",${members}}`, exitCode);
  }

  /** Runs the program in the mode `names`, and returns the lines of its report. */
  async submitNames(names: readonly string[]): Promise<string[]> {
    await this.#runProgram('names', JSON.stringify(names));
    return readFileSync(`${this.effectsFile}.report`, 'utf8').split('\n');
  }

  async submit(task: string, action: object, fields: Partial<NewJob> = {}): Promise<void> {
    const job = { task_id: task, node_group: this.group, type: 'obey', payload: JSON.stringify(action), ...fields };
    await this.client.submit(job);
  }

  /** Submits a job, and waits for its first tick. */
  async begin(task: string, action: object = { do: 'hold' }, fields: Partial<NewJob> = {}): Promise<void> {
    await this.submit(task, action, fields);
    await this.until(() => this.count('tick', task) > 0);
  }

  async run(task: string, action: object, fields: Partial<NewJob> = {}): Promise<string> {
    await this.submit(task, action, fields);
    return this.ended(task);
  }

  /** Lets a runner that holds or blocks return. */
  release(task: string): void {
    writeFileSync(`${this.effectsFile}.${task}`, '');
  }

  /** Runs the jobs that a runner with the action `waits` has submitted, and returns the end of that runner. */
  async finishWaits(task: string): Promise<string> {
    const worker = new TaskTracker({
      trackers: [this.server.addresses.stream],
      nodeGroup: `${this.group}-idle`,
      runners: { obey: ({ job }) => job.json<{ text: string }>().text },
      dataDir: false,
    });
    await worker.start();
    this.release(task);
    try {
      return await this.ended(task);
    } finally {
      await worker.drain(0);
    }
  }

  /** Declares that a run must not succeed although its runner returns. */
  overrule(task: string): void {
    this.#overruled.add(task);
  }

  /** Declares that a task gets a second run. */
  restartsAttempts(task: string): void {
    this.#rerun.add(task);
  }

  nameOf(task: string): { task_id: string; node_group: string } {
    return { task_id: task, node_group: this.group };
  }

  get(task: string): Promise<Instance> {
    return this.client.get(this.nameOf(task));
  }

  /** Waits for the end of a run, and returns "STATE: message". */
  async ended(task: string): Promise<string> {
    await this.until(async () => (await this.get(task)).ended_at > 0);
    const { state, message } = await this.get(task);
    return `${state.replace('INSTANCE_STATE_', '')}: ${message}`;
  }

  /** Waits for a condition. Fails at once if the worker ends by itself. */
  async until(check: () => boolean | Promise<boolean>): Promise<void> {
    const isGone = (): boolean => this.#worker !== undefined && hasEnded(this.#worker);
    await eventually(() => isGone() || check(), { everyMs: 150, what: check.toString() });
    if (isGone()) throw new Error(`the worker has ended:\n${this.output}`);
  }

  /** Waits until a task has not ticked for a second. */
  silent(task: string): Promise<void> {
    return this.until(async () => {
      const before = this.count('tick', task);
      await systemClock.sleep(1_000);
      return this.count('tick', task) === before;
    });
  }

  /** Waits until a task has ticked so many more times. */
  ticks(task: string, count: number): Promise<void> {
    const wanted = this.count('tick', task) + count;
    return this.until(() => this.count('tick', task) >= wanted);
  }

  count(event: string, task: string): number {
    return this.#effects().filter((each) => each.event === event && each.task === task).length;
  }

  /** Returns what the handlers have written for a run. */
  handled(id: string): string[] {
    const file = `${this.effectsFile}.${id}`;
    return existsSync(file) ? readFileSync(file, 'utf8').split('\n').slice(0, -1) : [];
  }

  /** Returns the violations of the four rules. */
  async judge(): Promise<string[]> {
    const probe = await this.run(`further-${this.#probes++}`, { do: 'return', text: 'ok' });
    const found = probe === 'SUCCEEDED: ok' ? [] : [`a further job ended ${probe}`];
    const { instances } = await this.client.list({ node_group: this.group, page_size: 1_000 });
    const effects = this.#effects();
    for (const { job, state, attempt } of instances.filter((run) => run.ended_at > 0)) {
      const task = job?.task_id ?? '';
      const done = effects.filter((each) => each.task === task && each.event === 'done');
      const isGreen = state === 'INSTANCE_STATE_SUCCEEDED';
      if (isGreen && done.length === 0) found.push(`${task} is green without its work`);
      // On a busy machine, a short lease can run out between the work and its result.
      if (this.#overruled.has(task) || (this.#setup.lease ?? Infinity) < 10_000) continue;
      if (done.some((each) => !isGreen || each.attempt !== attempt)) found.push(`a result of ${task} was not stored`);
    }
    const newest = new Map<string, number>();
    for (const { event, task, attempt } of effects.filter((each) => !this.#rerun.has(each.task))) {
      const known = newest.get(task) ?? 0;
      if (attempt < known || (attempt === known && event === 'start')) found.push(`${task} ran twice at once`);
      newest.set(task, Math.max(attempt, known));
    }
    return [...new Set(found)];
  }

  #effects(): Effect[] {
    const lines = readFileSync(this.effectsFile, 'utf8').matchAll(/^(\w+) (.+) (\d+)\n/gm);
    return Array.from(lines, ([, event = '', task = '', attempt]) => ({ event, task, attempt: Number(attempt) }));
  }

  async #runProgram(mode: 'submit' | 'names', input: string, exitCode = 0): Promise<void> {
    const child = this.#spawn(mode);
    child.stdin?.end(input);
    const [code] = await once(child, 'close');
    if (code !== exitCode) throw new Error(`the submit has ended with the exit code ${String(code)}:\n${this.output}`);
  }

  #spawn(mode: 'work' | 'submit' | 'names'): ChildProcess {
    const { slots = 2, lease = 60_000, grace = 600_000, usesGateway } = this.#setup;
    const access = this.server.access && join(this.server.access, 'narrow');
    const options = {
      address: this.#address,
      group: this.group,
      effects: this.effectsFile,
      slots,
      lease,
      grace,
      access,
      ...(this.#library.transport === 'stream' && { usesGateway }),
    };
    const program = this.#library.program();
    const [command = '', ...args] = this.hostName?.wrap(program) ?? program;
    const env = { PATH: process.env['PATH'], LC_ALL: 'C', ...this.#library.env };
    const child = spawn(command, [...args, mode, JSON.stringify(options)], { env, detached: true });
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (chunk: Buffer) => (this.output = (this.output + chunk.toString()).slice(-3_000)));
    this.#children.push(child);
    return child;
  }
}
