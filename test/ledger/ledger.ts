import { type Host, minuteMs } from '../harness/played/stage.ts';

/**
 * | kind | subject |
 * |---|---|
 * | `began`, `done`, `killed` | an effect |
 * | `undone`, `approved` | a work |
 * | `ended`, `live` (at the very end) | a job, with its state as detail |
 * | `again` (from the beginning), `continued` (only what failed), `stopped`, `noted`, `seen` | a job |
 * | `failed`, `alarm` | the id of a run |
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
    | 'alarm';
  subject: string;
  detail: string;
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
  async perform(effect: string, host: Host): Promise<void> {
    this.write('began', effect);
    const isAlive = await host.spend(minuteMs);
    this.write(isAlive ? 'done' : 'killed', effect);
    if (!isAlive) throw new Error('killed');
  }
}
