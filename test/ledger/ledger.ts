import { type Host, minuteMs } from '../harness/played/stage.ts';
import type { CountedBy } from './type-limits.ts';

/**
 * | kind | subject |
 * |---|---|
 * | `began`, `done`, `killed` | an effect |
 * | `undone`, `approved` | a work |
 * | `ended`, `live` (at the very end) | a job, with its state as detail |
 * | `again` (from the beginning), `continued` (only what failed), `stopped`, `noted`, `seen` | a job |
 * | `failed`, `alarm` | the id of a run |
 * | `short` | a short job, with what has happened to it as detail |
 */
export interface Entry {
  kind:
    | 'began'
    | 'done'
    | 'killed'
    | 'undone'
    | 'approved'
    | 'ended'
    | 'live'
    | 'again'
    | 'continued'
    | 'stopped'
    | 'noted'
    | 'seen'
    | 'failed'
    | 'alarm'
    | 'short';
  subject: string;
  detail: string;
  /** For `began`. */
  countedBy?: CountedBy;
}

/** The world outside the scheduler: what runners and people have done, in its order. */
export class Ledger {
  readonly entries: Entry[] = [];
  /** Progress of runners, by run. */
  readonly database = new Map<string, unknown>();
  isRepaired = false;

  write(kind: Entry['kind'], subject: string, detail = ''): void {
    this.entries.push({ kind, subject, detail });
  }

  /** Works for a minute, and then has an effect. A kill in between leaves none. */
  async perform(effect: string, host: Host, countedBy?: CountedBy): Promise<void> {
    this.entries.push({ kind: 'began', subject: effect, detail: '', ...(countedBy && { countedBy }) });
    const isAlive = await host.spend(minuteMs);
    this.write(isAlive ? 'done' : 'killed', effect);
    if (!isAlive) throw new Error('killed');
  }
}
