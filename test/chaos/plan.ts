import { Random } from './random.ts';

/**
 * Plans the faults of a run and their times. A pure function of the seed and of the parts of the cluster: the same seed
 * gives the same plan, whatever the machine does. `inject.ts` causes them.
 */

/** Kinds of faults. */
export type FaultKind =
  /** Killed with SIGKILL, and started again at the end. */
  | 'kill'
  /** Paused with SIGSTOP, and continued at the end. */
  | 'pause'
  /** Two of three ZooKeepers are killed, and started again at the end. */
  | 'quorum-loss'
  /** Immediate shutdown of PostgreSQL (SIGQUIT); started again at the end. */
  | 'crash'
  /** One process of PostgreSQL that serves a tracker is killed: PostgreSQL ends all others and recovers. */
  | 'kill-backend'
  /** One process of PostgreSQL that serves a tracker is paused. */
  | 'pause-backend'
  /** Connections are reset and new ones refused. */
  | 'cut'
  /** Data of one or both directions are held back, and arrive at the end. */
  | 'hold'
  /** Data of one direction are lost, and the connections are reset at the end. */
  | 'one-way'
  /** All data are delayed. */
  | 'slow'
  /** The caller's end of each connection is reset. The server notices it only at the end. */
  | 'half-open'
  /** The thread of a worker's runners is blocked. */
  | 'block'
  /** A job kills its worker in every attempt, beside harmless jobs. */
  | 'deadly-job'
  /** The wall clock is wrong by an hour. */
  | 'clock'
  /** The disk of its FailStore is full. */
  | 'disk-full';

/** One fault. Times are milliseconds since the faults began. */
export interface Fault {
  n: number;
  atMs: number;
  forMs: number;
  kind: FaultKind;
  /** A process, or a link `caller→called`. */
  target: string;
  /** A value for some kinds: direction, delay, offset of a clock, or which of several processes. */
  detail: number;
}

/** Parts of the cluster that can have faults. */
export interface Targets {
  trackers: readonly string[];
  workers: readonly string[];
  clients: readonly string[];
  zookeepers: readonly string[];
  /** Name of the PostgreSQL, if there is one. */
  postgres?: string;
  /** Links `caller→called`, each of which can be broken alone. */
  links: readonly string[];
  /** Processes whose wall clock can be set. */
  clocks: readonly string[];
  /** Processes with a FailStore on a disk that can be filled. */
  disks: readonly string[];
}

export interface PlanOptions {
  seed: number;
  /** Time by which all faults have ended. */
  durationMs: number;
  /** Session time of the trackers in ZooKeeper, which determines the length of long faults. */
  sessionMs: number;
  targets: Targets;
}

/** Least and greatest interval between faults, in milliseconds. */
const apartMs = [1_500, 5_000] as const;
/** Time in which a part can recover before its next fault. */
const respiteMs = 3_000;
/** Maximum number of simultaneous faults. */
const maxConcurrent = 3;
const hourMs = 3_600_000;
/** Minimum interval between two blocks, and between two deadly jobs. */
const harmfulApartMs = 45_000;
/** Length of the fault `block`. */
export const blockMs = 15_000;
/** Name of the worker that deadly jobs kill, and of its group. It has no other faults, which would restart it too. */
export const crashingWorker = 'crashing';

interface Choice {
  weight: number;
  kind: FaultKind;
  targets: readonly string[];
  forMs: (random: Random) => number;
  detail?: (random: Random) => number;
}

/** Plans the faults of a run, in order of their start. */
export function planFaults({ seed, durationMs, sessionMs, targets }: PlanOptions): Fault[] {
  const random = new Random(seed);
  const choices = choicesFor(targets, sessionMs).filter((choice) => choice.targets.length > 0);
  const faults: Fault[] = [];
  const freeAt = new Map<string, number>();
  for (let atMs = random.whole(...apartMs); atMs < durationMs; atMs += random.whole(...apartMs)) {
    const choice = random.weighted(choices);
    const target = random.pick(choice.targets);
    const fault: Fault = {
      n: faults.length + 1,
      atMs,
      forMs: choice.forMs(random),
      kind: choice.kind,
      target,
      detail: choice.detail?.(random) ?? 0,
    };
    const touched = touches(fault, targets);
    const busy =
      faults.filter((other) => other.atMs + other.forMs > atMs).length >= maxConcurrent ||
      touched.some((name) => (freeAt.get(name) ?? 0) > atMs);
    if (busy || atMs + fault.forMs > durationMs) continue;
    for (const name of touched) freeAt.set(name, atMs + fault.forMs + respiteMs);
    faults.push(fault);
  }
  return withHarmfulJobs(faults, new Random(seed + 1), durationMs, targets.workers);
}

/** Adds the faults that jobs cause, in the gaps of a plan. They have their own random numbers, and move no other fault. */
function withHarmfulJobs(
  planned: readonly Fault[],
  random: Random,
  durationMs: number,
  workers: readonly string[],
): Fault[] {
  const faults = [...planned];
  const kinds: (() => Omit<Fault, 'n' | 'atMs'>)[] = [
    () => ({ forMs: blockMs, kind: 'block', target: random.pick(workers), detail: 0 }),
    () => ({ forMs: 1_000, kind: 'deadly-job', target: crashingWorker, detail: random.whole(0, 3) }),
  ];
  for (const make of kinds)
    for (let atMs = random.whole(...apartMs); atMs + blockMs <= durationMs; atMs += random.whole(...apartMs)) {
      const fault = { n: 0, atMs, ...make() };
      if (!fitsInto(faults, fault)) continue;
      faults.push(fault);
      atMs += harmfulApartMs;
    }
  return faults.toSorted((a, b) => a.atMs - b.atMs).map((fault, at) => ({ ...fault, n: at + 1 }));
}

function fitsInto(faults: readonly Fault[], { atMs, forMs, target }: Fault): boolean {
  const during = (from: number, to: number): Fault[] =>
    faults.filter((other) => other.atMs <= to && other.atMs + other.forMs > from);
  const starts = during(atMs, atMs + forMs).map((other) => Math.max(other.atMs, atMs));
  return (
    starts.every((start) => during(start, start).length < maxConcurrent) &&
    during(atMs - respiteMs, atMs + forMs + respiteMs).every((other) => other.target !== target)
  );
}

function choicesFor(targets: Targets, sessionMs: number): Choice[] {
  const { trackers, workers, clients, zookeepers, links, clocks, disks } = targets;
  const postgres = targets.postgres === undefined ? [] : [targets.postgres];
  const away = (random: Random): number => random.whole(200, 2 * sessionMs);
  const sessions = (random: Random): number => random.pick([0.5, 1.5, 5]) * sessionMs;
  const direction = (random: Random): number => random.whole(0, 1);
  return [
    { weight: 8, kind: 'kill', targets: trackers, forMs: away },
    { weight: 5, kind: 'kill', targets: [...workers, ...clients], forMs: away },
    { weight: 3, kind: 'kill', targets: zookeepers, forMs: away },
    { weight: 8, kind: 'pause', targets: trackers, forMs: sessions },
    { weight: 5, kind: 'pause', targets: [...workers, ...clients], forMs: sessions },
    { weight: 3, kind: 'pause', targets: zookeepers, forMs: sessions },
    { weight: 3, kind: 'quorum-loss', targets: zookeepers, forMs: sessions },
    { weight: 3, kind: 'crash', targets: postgres, forMs: (random) => random.whole(200, sessionMs) },
    { weight: 2, kind: 'kill', targets: postgres, forMs: (random) => random.whole(200, sessionMs) },
    { weight: 2, kind: 'pause', targets: postgres, forMs: sessions },
    { weight: 3, kind: 'kill-backend', targets: postgres, forMs: () => 500, detail: (random) => random.whole(0, 99) },
    { weight: 4, kind: 'pause-backend', targets: postgres, forMs: sessions, detail: (random) => random.whole(0, 99) },
    { weight: 7, kind: 'cut', targets: links, forMs: sessions },
    { weight: 7, kind: 'hold', targets: links, forMs: sessions, detail: (random) => random.whole(0, 2) },
    { weight: 9, kind: 'one-way', targets: links, forMs: sessions, detail: direction },
    { weight: 4, kind: 'slow', targets: links, forMs: sessions, detail: (random) => random.pick([20, 100, 400]) },
    { weight: 4, kind: 'half-open', targets: links, forMs: sessions },
    { weight: 4, kind: 'clock', targets: clocks, forMs: sessions, detail: (random) => random.pick([-hourMs, hourMs]) },
    { weight: 3, kind: 'disk-full', targets: disks, forMs: sessions },
  ];
}

/** Parts that must not have another fault when this one starts. */
function touches({ kind, target }: Fault, { zookeepers }: Targets): readonly string[] {
  return kind === 'quorum-loss' ? zookeepers : [target];
}
