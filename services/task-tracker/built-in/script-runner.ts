import { type ChildProcess, type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { sourceOf } from './archives/download.ts';
import { once } from 'node:events';
import { closeSync, existsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { Readable, Writable } from 'node:stream';
import { finished } from 'node:stream/promises';
import { hostEnvironment } from '../../../shared/config/host-environment.ts';
import { messageOf } from '../../../shared/errors/lts-error.ts';
import type { Script__Output } from '../../../shared/grpc/generated/lts/v1/Script.ts';
import type { Mask } from '../../../shared/secrets/mask.ts';
import { noSecrets, type Secrets } from '../../../shared/secrets/secrets-file.ts';
import type { Clock } from '../../../shared/time/clock.ts';
import { DoNotRetry, Outcome, RetryLater } from '../run/outcome.ts';
import { RunAborted, type Runner, type RunnerContext } from '../run/runner.ts';
import type { Allowed } from './allowed.ts';
import { maskedRunner } from './masked-runner.ts';
import { OutputLog, type OutputStream } from './output-log.ts';
import { endProcesses, killOnExit, type ProcessTree } from './process-tree.ts';
import { RunFailed } from './run-failed.ts';
import { commandOf, runsOneOf } from './script-command.ts';
import { environmentOf, inheritedNames, runVariable } from './script-environment.ts';
import { ScriptFiles } from './script-files.ts';
import { asUser, type Launch } from './script-launch.ts';
import { openPipes } from './script-pipes.ts';
import { type HostUser, userOf } from './script-user.ts';
import type { ArchiveCache } from './archives/archive-cache.ts';
import { coreLimit } from './core-limit.ts';
import { limitMemory } from './memory-limit.ts';

/** Special exit codes from sysexits.h: bad data is not retried, a temporary failure is. */
const badDataExitCode = 65;
const temporaryFailureExitCode = 75;
/** Time that processes have for the last output after the program has ended, in milliseconds. */
const lastOutputMs = 1_000;
/**
 * Time to read that output when no process is left, in milliseconds. Only an undetected process can keep the pipe open.
 */
const readTimeoutMs = 10_000;
/** Time that programs have to end after a request, in milliseconds: usually, and when the worker is shut down. */
const killGraceMs = { usual: 5_000, atShutdown: 2_000 };
/** Lines of output in the message of a failure. */
const maxFailureLines = 10;

/*
 * The way of one script:
 *
 *   check against the lists → save its files → start → log what it prints → end all that it left → outcome
 *
 * The program leads a process group. Whatever ends the attempt, it is over when no process of the run is alive.
 */

interface ScriptOptions {
  /** Undefined if the worker allows no archives. */
  archives?: ArchiveCache | undefined;
  enforceMemory?: boolean;
  enforceCpu?: boolean | undefined;
}

/** Makes the runner of jobs with a script. */
export function scriptRunner(
  allowed: Allowed,
  clock: Clock,
  known: Secrets = noSecrets,
  { archives, enforceMemory, enforceCpu }: ScriptOptions = {},
): Runner {
  const inherited = hostEnvironment(inheritedNames);
  const searchPath = inherited['PATH'] ?? '/usr/local/bin:/usr/bin:/bin';
  const limitCores = enforceCpu ? coreLimit(searchPath) : undefined;
  return maskedRunner(known, async (context, secrets) => {
    const { script } = context.job;
    if (!script) throw new DoNotRetry('the job has no script; its sender does not know the field');
    const user = userOf(script.user, allowed);
    const command = commandOf(script, allowed, searchPath);
    secrets.requireProgram(script.program, (programs) => runsOneOf(programs, script, allowed, searchPath));
    if (command.warning !== undefined) context.log.warn(command.warning);
    const runIn = async (folder: string): Promise<string | Outcome | undefined> => {
      if (!existsSync(folder)) throw new RunFailed(`the working folder ${folder} does not exist`);
      const files = new ScriptFiles(user);
      try {
        // Shells treat a Windows line ending as part of the last word.
        const text =
          script.text === '' ? [] : [files.save(`script${command.ending}`, script.text.replaceAll('\r\n', '\n'))];
        const args = [...command.before, ...text, ...script.arguments];
        const own = { ...secrets.fill('environment', script.environment), ...command.environment };
        const environment = environmentOf(context, own, { user, inherited, files });
        const launch = asUser({ file: command.file, args, environment, folder }, user, searchPath);
        const runToEnd = async (given: Launch): Promise<string | Outcome | undefined> =>
          run(context, script, await start(given, user, context), {
            mark: `${runVariable}=${environment[runVariable]}`,
            mask: secrets.mask,
            memory: enforceMemory ? context.job.resources?.['memory'] : undefined,
            clock,
          });
        const cpu = context.job.resources?.['cpu'];
        return await (limitCores && cpu !== undefined ? limitCores(launch, cpu, runToEnd) : runToEnd(launch));
      } finally {
        files.remove();
      }
    };
    if (!script.archive_url) return runIn(script.folder || (existsSync(user.home) ? user.home : '/'));
    if (archives === undefined) throw new DoNotRetry('this worker may not fetch archives; it has no --allow-archives');
    return archives.use(sourceOf(script, secrets), context, (root) => {
      if (!statSync(join(root, script.folder), { throwIfNoEntry: false })?.isDirectory())
        throw new DoNotRetry(`the archive has no folder ${script.folder}`);
      return runIn(join(root, script.folder));
    });
  });
}

/** A program that has been started. */
interface StartedProgram {
  pid: number;
  exit: Promise<Exit>;
  stdin: Writable;
  stdout: Readable;
  stderr: Readable;
}

type Exit = [code: number | null, signal: NodeJS.Signals | null];

async function start(
  { file, args, environment, folder }: Launch,
  user: HostUser,
  context: RunnerContext,
): Promise<StartedProgram> {
  const pipes = await openPipes(user).catch((error: unknown) => {
    context.log.warn(`the program cannot open /dev/stdin, /dev/stdout and /dev/stderr: ${messageOf(error)}`);
    return undefined;
  });
  let child: ChildProcess;
  try {
    context.signal.throwIfAborted();
    child = spawn(file, args, { cwd: folder, env: environment, detached: true, stdio: pipes?.ends ?? 'pipe' });
    await once(child, 'spawn');
  } catch (error) {
    for (const stream of [pipes?.stdin, pipes?.stdout, pipes?.stderr]) stream?.destroy();
    context.signal.throwIfAborted();
    throw new RunFailed(`the program cannot be started: ${messageOf(error)}`);
  } finally {
    for (const end of pipes?.ends ?? []) closeSync(end);
  }
  const { stdin, stdout, stderr } = pipes ?? (child as ChildProcessWithoutNullStreams);
  return { pid: child.pid ?? 0, exit: once(child, 'exit') as Promise<Exit>, stdin, stdout, stderr };
}

async function run(
  context: RunnerContext,
  script: Script__Output,
  { pid, exit, stdin, stdout, stderr }: StartedProgram,
  { mark, mask, memory, clock }: { mark: string; mask: Mask; memory: string | undefined; clock: Clock },
): Promise<string | Outcome | undefined> {
  const { job, log, signal } = context;
  const output = new OutputLog(log, mask);
  const isRead = Promise.all([
    read(stdout, output.stream('info', script.encoding)),
    read(stderr, output.stream('warn', script.encoding)),
  ]);
  // A program need not read its input.
  stdin.on('error', () => undefined);
  stdin.end(job.payload, () => stdin.destroy());
  const endLimit = memory === undefined ? undefined : limitMemory({ root: pid, mark }, memory, clock);
  const [code, killedBy] = await waitForExit({ root: pid, mark }, { exit, isRead }, context, clock);
  const excess = await endLimit?.();
  await waitWithTimeout(isRead, clock, readTimeoutMs);
  for (const stream of [stdin, stdout, stderr]) stream.destroy();
  if (signal.aborted) throw signal.reason;
  if (excess !== undefined) throw new RunFailed([excess, ...output.newest(maxFailureLines)].join('\n'));
  return outcomeOf(code, killedBy, output);
}

async function read(stream: Readable, lines: OutputStream): Promise<void> {
  stream.on('data', (bytes: Buffer) => lines.write(bytes));
  await finished(stream).catch(() => undefined);
  lines.end();
}

/** Waits for the last output, but not for a process that keeps the pipe open. */
async function waitWithTimeout(done: Promise<unknown>, clock: Clock, limitMs: number): Promise<void> {
  const isDone = new AbortController();
  const time = clock.sleep(limitMs, isDone.signal).catch(() => undefined);
  await Promise.race([done, time]);
  isDone.abort();
}

/** Waits for the program to exit, then ends its remaining processes. An abort ends all of them at once. */
async function waitForExit(
  tree: ProcessTree,
  { exit, isRead }: { exit: Promise<Exit>; isRead: Promise<unknown> },
  { signal, log }: RunnerContext,
  clock: Clock,
): Promise<Exit> {
  const isOver = killOnExit(tree);
  let stopping: Promise<number> | undefined;
  const stop = (): void => {
    const isShutdown = signal.reason instanceof RunAborted && signal.reason.why === 'shutdown';
    stopping ??= endProcesses(tree, clock, isShutdown ? killGraceMs.atShutdown : killGraceMs.usual);
  };
  signal.addEventListener('abort', stop, { once: true });
  if (signal.aborted) stop();
  const how = await exit;
  signal.removeEventListener('abort', stop);
  if (stopping !== undefined) await stopping;
  else await endRemainingProcesses(isRead, tree, clock, log);
  isOver();
  return how;
}

/**
 * Ends the remaining processes after a short delay, because those at the end of a pipe may still write the last lines.
 */
async function endRemainingProcesses(
  isRead: Promise<unknown>,
  tree: ProcessTree,
  clock: Clock,
  log: RunnerContext['log'],
): Promise<void> {
  await waitWithTimeout(isRead, clock, lastOutputMs);
  const count = await endProcesses(tree, clock, killGraceMs.usual);
  if (count > 0)
    log.warn(`the program left ${count} ${count === 1 ? 'process' : 'processes'} running, which were ended`);
}

function outcomeOf(
  code: number | null,
  killedBy: NodeJS.Signals | null,
  output: OutputLog,
): string | Outcome | undefined {
  if (code === 0) return output.result === '' ? undefined : output.result;
  const how = code === null ? `the program was ended by ${killedBy}` : `exit code ${code}`;
  const message = [how, ...output.newest(maxFailureLines)].join('\n');
  if (code === temporaryFailureExitCode) throw new RetryLater(undefined, message);
  if (code === badDataExitCode) return Outcome.failed(message);
  throw new RunFailed(message);
}
