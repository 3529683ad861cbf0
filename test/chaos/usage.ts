import { record } from '../checker/history.ts';
import { hostMs } from './host-clock.ts';
import type { Program } from './program.ts';

/** Age from which on a process has its normal size. */
const warmMs = 15_000;
/** Allowed growth beyond twice the normal size, in MB. */
const slackMb = 150;
/** Number of connections that may vary with the faults. */
const slackFiles = 60;

interface Warm {
  pid: number;
  since: number;
  rssMb: number;
  files: number;
}

/** Compares memory and open files of every process at their normal size with those at the end. */
export class Usage {
  readonly #programs: readonly Program[];
  readonly #warm = new Map<string, Warm>();
  /** Largest size seen, by process. */
  readonly peakMb = new Map<string, number>();

  constructor(programs: Iterable<Program>) {
    this.#programs = [...programs];
  }

  /** Measures all processes. Called every few seconds. */
  check(): void {
    for (const program of this.#programs) {
      const now = program.usage();
      if (now === undefined) continue;
      this.peakMb.set(program.name, Math.max(now.rssMb, this.peakMb.get(program.name) ?? 0));
      const warm = this.#warm.get(program.name);
      if (warm?.pid !== now.pid) this.#warm.set(program.name, { ...now, since: hostMs() });
      else if (hostMs() - warm.since < warmMs)
        Object.assign(warm, { rssMb: Math.max(warm.rssMb, now.rssMb), files: Math.max(warm.files, now.files) });
    }
  }

  /** Records what each process uses at the end, and its limit. */
  conclude(history: string): void {
    for (const program of this.#programs) {
      const [now, warm] = [program.usage(), this.#warm.get(program.name)];
      if (now === undefined || warm === undefined || warm.pid !== now.pid) continue;
      // The limit is that of the largest process of its kind, since work and connections can move between them.
      const alike = [...this.#warm].flatMap(([name, other]) => (kindOf(name) === kindOf(program.name) ? [other] : []));
      const limits = {
        rssLimitMb: 2 * Math.max(...alike.map(({ rssMb }) => rssMb)) + slackMb,
        filesLimit: alike.reduce((sum, { files }) => sum + files, slackFiles),
      };
      record(history, 'resources', {
        kind: 'resources',
        process: program.name,
        rssMb: now.rssMb,
        files: now.files,
        ...limits,
      });
    }
  }
}

/** Trackers are a, b, c; workers w1 and so on. */
function kindOf(name: string): string {
  return name.length === 1 ? 'tracker' : name.replace(/\d+$/, '');
}
