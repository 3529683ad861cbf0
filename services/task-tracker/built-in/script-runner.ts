import { type ChildProcessWithoutNullStreams as Child, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, chownSync, existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { finished } from 'node:stream/promises';
import { hostEnvironment } from '../../../shared/config/host-environment.js';
import { messageOf } from '../../../shared/errors/lts-error.js';
import type { Script__Output } from '../../../shared/grpc/generated/lts/v1/Script.js';
import type { Clock } from '../../../shared/time/clock.js';
import { DoNotRetry, Outcome } from '../run/outcome.js';
import { RunAborted, type Runner, type RunnerContext } from '../run/runner.js';
import type { Allowed } from './allow-settings.js';
import { OutputLog, type OutputStream } from './output-log.js';
import { endProcesses, endWithUs, type ProcessTree } from './process-tree.js';
import { RunFailed } from './run-failed.js';
import { commandOf, type ScriptCommand } from './script-command.js';
import { environmentOf, inheritedNames, runVariable } from './script-environment.js';
import { asUser, type Launch } from './script-launch.js';
import { type HostUser, userOf } from './script-user.js';
import { hiderOf } from './secrets.js';

/** Exit codes with a meaning of their own, from sysexits.h: bad data does not heal, a temporary failure does. */
const badData = 65;
const temporaryFailure = 75;
/** Time that processes have for the last output after the program has ended, in milliseconds. */
const lastOutputMs = 1_000;
/** Time to read that output when no process is left, in milliseconds. Only one that was not found can keep it open. */
const readMs = 10_000;
/** Time that programs have to end after a request, in milliseconds: usually, and when the worker is shut down. */
const politeMs = { usual: 5_000, atShutdown: 2_000 };
/** Lines of output in the message of a failure. */
const linesOfFailure = 10;

/*
 * The way of one script:
 *
 *   check against the lists → save its text → start → log what it prints → end all that it left → outcome
 *
 * The program leads a process group. Whatever ends the attempt, it is over when no process of the run is alive.
 */

/** Makes the runner of jobs with a script. */
export function scriptRunner(allowed: Allowed, clock: Clock): Runner {
  const inherited = hostEnvironment(inheritedNames);
  const searchPath = inherited['PATH'] ?? '/usr/local/bin:/usr/bin:/bin';
  return async (context) => {
    const { script } = context.job;
    if (!script) throw new DoNotRetry('the job has no script; its sender does not know the field');
    const user = userOf(script.user, allowed);
    const command = commandOf(script, allowed, searchPath);
    const environment = environmentOf(context, script, user, inherited);
    const folder = script.folder || (existsSync(user.home) ? user.home : '/');
    if (!existsSync(folder)) throw new RunFailed(`the working folder ${folder} does not exist`);
    const saved = script.text === '' ? undefined : saveText(script.text, command, user);
    try {
      const args = [...command.before, ...(saved === undefined ? [] : [saved.path]), ...script.arguments];
      const launch = asUser({ file: command.file, args, environment, folder }, user, searchPath);
      return await run(context, script, launch, { mark: `${runVariable}=${environment[runVariable]}`, clock });
    } finally {
      saved?.remove();
    }
  };
}

/** Saves the text of a script where only its user can read it. */
function saveText(text: string, { ending }: ScriptCommand, { ids }: HostUser): { path: string; remove(): void } {
  const folder = mkdtempSync(join(tmpdir(), 'lts-script-'));
  const path = join(folder, `script${ending}`);
  // Shells take the line ends of Windows for a part of the last word.
  writeFileSync(path, text.replaceAll('\r\n', '\n'), { mode: 0o600 });
  if (ids !== undefined) {
    // The folder stays root's: its owner could put links into it while root changes or deletes its files.
    chmodSync(folder, 0o755);
    chownSync(path, ids.uid, ids.gid);
  }
  return { path, remove: () => rmSync(folder, { recursive: true, force: true }) };
}

async function run(
  context: RunnerContext,
  script: Script__Output,
  { file, args, environment, folder }: Launch,
  { mark, clock }: { mark: string; clock: Clock },
): Promise<unknown> {
  const { job, log, signal } = context;
  if (signal.aborted) throw signal.reason;
  const child = spawn(file, args, { cwd: folder, env: environment, detached: true, stdio: 'pipe' });
  const output = new OutputLog(log, hiderOf(script.environment));
  const isRead = Promise.all([
    read(child.stdout, output.stream('info', script.encoding)),
    read(child.stderr, output.stream('warn', script.encoding)),
  ]);
  // A program need not read its input.
  child.stdin.on('error', () => undefined);
  child.stdin.end(job.payload);
  const [code, killedBy] = await ended(child, clock, signal, mark, log);
  await atMost(isRead, clock, readMs);
  child.stdout.destroy();
  child.stderr.destroy();
  output.end();
  if (signal.aborted) throw signal.reason;
  return outcomeOf(code, killedBy, output);
}

async function read(stream: Readable, lines: OutputStream): Promise<void> {
  stream.on('data', (bytes: Buffer) => lines.write(bytes));
  await finished(stream).catch(() => undefined);
  lines.end();
}

/** Waits for the last output, but not for a process that keeps the pipe open. */
async function atMost(done: Promise<unknown>, clock: Clock, limitMs: number): Promise<void> {
  const isDone = new AbortController();
  const time = clock.sleep(limitMs, isDone.signal).catch(() => undefined);
  await Promise.race([done, time]);
  isDone.abort();
}

type Exit = [code: number | null, signal: NodeJS.Signals | null];

/** Waits for the end of the program, then ends what it has left. An abort ends all of it at once. */
async function ended(
  child: Child,
  clock: Clock,
  signal: AbortSignal,
  mark: string,
  log: RunnerContext['log'],
): Promise<Exit> {
  const exit = once(child, 'exit') as Promise<Exit>;
  try {
    await once(child, 'spawn');
  } catch (error) {
    exit.catch(() => undefined);
    throw new RunFailed(`the program cannot be started: ${messageOf(error)}`);
  }
  const tree: ProcessTree = { root: child.pid ?? 0, mark };
  const isOver = endWithUs(tree);
  let stopping: Promise<number> | undefined;
  const stop = (): void => {
    const isShutdown = signal.reason instanceof RunAborted && signal.reason.why === 'shutdown';
    stopping ??= endProcesses(tree, clock, isShutdown ? politeMs.atShutdown : politeMs.usual);
  };
  signal.addEventListener('abort', stop, { once: true });
  if (signal.aborted) stop();
  const how = await exit;
  signal.removeEventListener('abort', stop);
  if (stopping !== undefined) await stopping;
  else await endLeft(child, tree, clock, log);
  isOver();
  return how;
}

/** Processes at the end of a pipe may still write the last lines: they get a moment. */
async function endLeft(child: Child, tree: ProcessTree, clock: Clock, log: RunnerContext['log']): Promise<void> {
  if (!child.stdout.closed || !child.stderr.closed) await atMost(once(child, 'close'), clock, lastOutputMs);
  const count = await endProcesses(tree, clock, politeMs.usual);
  if (count > 0)
    log.warn(`the program left ${count} ${count === 1 ? 'process' : 'processes'} running, which were ended`);
}

function outcomeOf(code: number | null, killedBy: NodeJS.Signals | null, output: OutputLog): unknown {
  if (code === 0) return output.result === '' ? undefined : output.result;
  const how = code === null ? `the program was ended by ${killedBy}` : `exit code ${code}`;
  const message = [how, ...output.newest(linesOfFailure)].join('\n');
  if (code === temporaryFailure) return Outcome.later(undefined, message);
  if (code === badData) return Outcome.failed(message);
  throw new RunFailed(message);
}
