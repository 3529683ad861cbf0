import { describe, expect, it } from 'vitest';
import { killTrackers } from '../../kills/kill-trackers.ts';

/** `npm run kills` kills more often. */
const jobs = 150;
const kills = 4;

describe('trackers are killed while schedules fire every second', () => {
  it('on SQLite, with one tracker that is restarted: each scheduled time runs once or has a row that says why not', async () => {
    const { wrong, runs } = await killTrackers({
      store: 'sqlite',
      trackers: 1,
      kills,
      jobs,
      everyMs: 500,
      seed: 1,
    });
    expect(wrong.slice(0, 20)).toEqual([]);
    expect(runs).toBeGreaterThan(jobs);
  });

  it('on PostgreSQL, with three trackers that take over from each other: each scheduled time runs once or has a row that says why not', async () => {
    const { wrong, runs } = await killTrackers({
      store: 'postgres',
      trackers: 3,
      kills,
      jobs,
      everyMs: 500,
      seed: 2,
    });
    expect(wrong.slice(0, 20)).toEqual([]);
    expect(runs).toBeGreaterThan(jobs);
  });
});
