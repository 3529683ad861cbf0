/*
 * Holds each library to "a value arrives whole, or the call fails". A library supplies a test program, and a test file that
 * calls `describeValues`. `node-program.ts` is the model.
 *
 * Command line: `PROGRAM ADDRESS`, with the console's URL (json) or HOST:PORT of the gateway. The program reads one command
 * from each line of its standard input, and answers each with one line that begins with "= ". It ends with its input.
 *
 *   values GROUP    Carries the value of each row of `tables.ts`, as the language's usual type, with a worker and typed job
 *                   types of its own. It answers with a JSON object, which has for each row the places at which the value
 *                   was equal to the original, by the language's strictest comparison: see `places`. For a value that
 *                   differs or an error, it has the place and a text instead.
 *   large GROUP     Runs a typed job that returns a text of 1,100,000 letters. Answers with the message of its failure.
 *   start GROUP NODE RELEASE   Starts a worker with that node id and one slot, for the type `purge` of that release. Its runner
 *                   returns the text that `releases` describes. Answers "ok".
 *   stop NODE       Stops that worker in the usual way. Answers "ok".
 *   submit GROUP TASK RELEASE  Makes a typed submit of `purge` with the payload of that release. Answers "ok".
 */
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { eventually } from '../../../kit/eventually.ts';
import { type Postgres, startPostgres } from '../../../kit/postgres.ts';
import type { Library } from '../conformance/case.ts';
import { Server } from '../conformance/server.ts';
import { type Deployment, deployments, places, valueRows } from './tables.ts';

export type ValuesLibrary = Pick<Library, 'name' | 'program' | 'env' | 'transport'>;

/** The running test program of a library. */
class Program {
  readonly #child;
  readonly #answers: AsyncIterator<string>;
  #turn: Promise<unknown> = Promise.resolve();
  #errors = '';

  constructor({ program, env, transport }: ValuesLibrary, { addresses }: Server) {
    const [command = '', ...args] = program();
    const address = transport === 'json' ? `http://${addresses.json}` : addresses.grpc;
    this.#child = spawn(command, [...args, address], { env: { PATH: process.env['PATH'], ...env }, detached: true });
    this.#child.stderr.on('data', (chunk: Buffer) => (this.#errors = (this.#errors + chunk.toString()).slice(-3_000)));
    this.#answers = createInterface({ input: this.#child.stdout })[Symbol.asyncIterator]();
  }

  ask(...words: string[]): Promise<string> {
    const answer = this.#turn.then(async () => {
      this.#child.stdin.write(`${words.join(' ')}\n`);
      for (;;) {
        const line = await this.#answers.next();
        if (line.done) throw new Error(`the program has ended:\n${this.#errors}`);
        if (line.value.startsWith('= ')) return line.value.slice(2);
      }
    });
    this.#turn = answer.catch(() => undefined);
    return answer;
  }

  kill(): void {
    if (this.#child.exitCode === null) process.kill(-Number(this.#child.pid), 'SIGKILL');
  }
}

/** Submits the job of a row, and returns what becomes of it. A job that waits must run once the missing release starts. */
async function play(program: Program, server: Server, group: string, row: Deployment): Promise<object> {
  const { client } = server;
  const name = { task_id: 'job', node_group: group };
  const nodes: string[] = [];
  const start = async (release: string): Promise<void> => {
    const node = `${group}-${nodes.length}`;
    nodes.push(node);
    expect(await program.ask('start', group, node, release)).toBe('ok');
    await eventually(async () => (await server.lts('node', 'list', '-o', 'json')).includes(`"${node}"`), {
      everyMs: 200,
    });
  };
  for (const release of row.workers) await start(release);
  if ('release' in row.job) expect(await program.ask('submit', group, 'job', row.job.release)).toBe('ok');
  else await client.submit({ ...name, type: 'purge', payload: row.job.text });
  if (row.waits) {
    const { member, until } = row.waits;
    const advice = new RegExp(`member ${member},.*start a worker that knows it, or list it as removed`, 's');
    const explain = (): Promise<string> =>
      server.lts('job', 'explain', '--task-id', 'job', '--group', group, '-o', 'json');
    await eventually(async () => (await client.get(name)).ended_at > 0 || advice.test(await explain()), {
      everyMs: 200,
    });
    expect((await client.get(name)).state).toBe('INSTANCE_STATE_READY');
    await start(until);
  }
  await eventually(async () => (await client.get(name)).ended_at > 0, { everyMs: 100 });
  const { state, message, end_cause: cause, retry_times: retries } = await client.get(name);
  // A typed result may be stored as JSON.
  const ending = state === 'INSTANCE_STATE_SUCCEEDED' ? message.replaceAll('"', '') : cause;
  for (const node of nodes) await program.ask('stop', node);
  return { ends: ending, retries };
}

export function describeValues(library: ValuesLibrary, stores: readonly ('sqlite' | 'postgres')[]): void {
  describe.each(stores)(`${library.name} on %s`, (store) => {
    let postgres: Postgres | undefined;
    let server: Server;
    let program: Program;
    beforeAll(async () => {
      postgres = store === 'postgres' ? await startPostgres() : undefined;
      server = new Server('plain', postgres ? ['--store', 'postgres', '--postgres-url', postgres.url] : []);
      await server.start();
      program = new Program(library, server);
    });
    afterAll(async () => {
      program.kill();
      await server.close();
      await postgres?.stop();
    });

    it('each value arrives whole at each place', async () => {
      const expected = Object.fromEntries(Object.keys(valueRows).map((row) => [row, places]));
      expect(JSON.parse(await program.ask('values', 'values'))).toEqual(expected);
    });

    it('a result above 1 MiB fails its run, with its size and the limit', async () => {
      expect(await program.ask('large', 'large')).toMatch(/has 110000\d bytes, and the limit is 1048576/);
      const { instances } = await server.client.list({ node_group: 'large' });
      expect(instances).toMatchObject([{ attempt: 1, end_cause: 'END_CAUSE_RESULT_TOO_LARGE' }]);
    });

    it.concurrent.each(deployments)('$name', async (row) => {
      expect(await play(program, server, `d${deployments.indexOf(row)}`, row)).toEqual({ ends: row.ends, retries: 0 });
    });
  });
}
