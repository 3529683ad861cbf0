import { readdirSync, readFileSync } from 'node:fs';
import type { Clock } from '../../../shared/time/clock.ts';

/** The processes of one run. */
export interface ProcessTree {
  /** Process that was started, which leads a process group of its own. */
  root: number;
  /** Marker as NAME=value, which every process of the run has in its environment unless it removes it. */
  mark: string;
}

const live = new Set<ProcessTree>();

/** Kills the run's processes when this process exits. Call the returned function when the run is over. */
export function killOnExit(tree: ProcessTree): () => void {
  if (live.size === 0) process.on('exit', killAll);
  live.add(tree);
  return () => {
    live.delete(tree);
    if (live.size === 0) process.off('exit', killAll);
  };
}

function killAll(): void {
  for (const tree of live) for (const pid of processesOf(tree)) signal(pid, 'SIGKILL');
}

/**
 * Ends all processes of a run: first by SIGTERM, then by SIGKILL. Resolves when none is left.
 *
 * @param killGraceMs time between the two in milliseconds
 * @returns the number of processes
 */
export async function endProcesses(tree: ProcessTree, clock: Clock, killGraceMs: number): Promise<number> {
  const began = clock.monotonic();
  const asked = new Set<number>();
  for (let pauseMs = 5; ; pauseMs = Math.min(pauseMs * 2, 100)) {
    const unknown: number[] = [];
    const left = processesOf(tree, unknown);
    const isInGrace = clock.monotonic() - began < killGraceMs;
    if (left.length === 0 && (unknown.length === 0 || !isInGrace)) return asked.size;
    for (const pid of left) if (!isInGrace || !asked.has(pid)) signal(pid, isInGrace ? 'SIGTERM' : 'SIGKILL');
    for (const pid of left) asked.add(pid);
    await clock.sleep(pauseMs);
  }
}

function signal(pid: number, name: NodeJS.Signals): boolean {
  try {
    return process.kill(pid, name);
  } catch {
    // The process has ended.
    return false;
  }
}

/**
 * Returns the live processes of a run. A process can leave its group (setsid) or outlive its parent, so on Linux those
 * with the marker are included. Elsewhere it returns the group, as a negative number.
 *
 * @param unknown gets the processes whose environment cannot be read yet, because they are inside an exec
 */
export function processesOf({ root, mark }: ProcessTree, unknown: number[] = []): number[] {
  if (process.platform !== 'linux') return isGroupAlive(root) ? [-root] : [];
  return processesAfter(root).filter((pid) => isPartOf(pid, root, mark, unknown));
}

function isGroupAlive(root: number): boolean {
  try {
    return process.kill(-root, 0);
  } catch {
    return false;
  }
}

/** Returns the processes that may have started after this one. Process ids grow until they wrap around. */
function processesAfter(root: number): number[] {
  const newest = Number(readFileSync('/proc/loadavg', 'latin1').trim().split(' ').at(-1));
  const all = readdirSync('/proc').map(Number).filter(Number.isInteger);
  return newest < root ? all : all.filter((pid) => pid >= root);
}

/** Reads fields of /proc/PID/stat. They follow the name, which may contain any character. */
function statOf(pid: number): { state: string; group: number; image: string; isLoading: boolean } {
  const fields = readFileSync(`/proc/${pid}/stat`, 'latin1')
    .replace(/^.*\) /s, '')
    .split(' ');
  const [state = '', group, size, codeStart, stackStart] = [3, 5, 23, 26, 28].map((number) => fields[number - 3]);
  return {
    state,
    group: Number(group),
    image: `${codeStart} ${stackStart}`,
    isLoading: size !== '0' && codeStart === '0',
  };
}

function isPartOf(pid: number, root: number, mark: string, unknown: number[]): boolean {
  if (pid === process.pid) return false;
  try {
    const { state, group, image, isLoading } = statOf(pid);
    // A zombie has ended and only waits for its parent.
    if (state === 'Z' || state === 'X') return false;
    const environment = group === root ? mark : readFileSync(`/proc/${pid}/environ`, 'latin1');
    const isPart = environment.split('\0').includes(mark);
    if (!isPart && (isLoading || statOf(pid).image !== image)) unknown.push(pid);
    // This throws for a process of another user, such as one that was started with sudo.
    return isPart && process.kill(pid, 0);
  } catch {
    // The process has ended, or belongs to a user whose processes this worker cannot stop.
    return false;
  }
}
