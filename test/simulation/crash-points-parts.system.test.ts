import { describe, expect, it } from 'vitest';
import { partIdOf } from '../../shared/workflow/part-id.ts';
import type { Workflow } from '../../shared/grpc/generated/lts/v1/Workflow.ts';
import { encodeJob } from '../../shared/grpc/codecs/job-codec.ts';
import type { Sharding } from '../../shared/grpc/generated/lts/v1/Sharding.ts';
import { sized } from '../kit/sized.ts';
import { crashAt, type Point } from './crash-at.ts';
import { settingsOf } from './settings.ts';
import { partCount } from './sim-parts.ts';
import { planOfStep } from './sim-workflows.ts';
import { World } from './world.ts';

const nodeGroup = 'group-1';
const workers = 2;
const finalStates = ['SUCCEEDED', 'FAILED', 'LOST', 'CANCELLED'];

const stepNames = ['first', 'second', 'third'];

/** Jobs whose runs have parts, and how many. */
const kinds: Record<string, { sharding?: Sharding; workflow?: Workflow; parts: number }> = {
  'parts of its own': { parts: 3 },
  shards: { sharding: { count: 3 }, parts: 3 },
  'a shard for each worker': { sharding: { broadcast: true }, parts: workers },
  'steps that follow each other': {
    workflow: {
      steps: stepNames.map((name, i) => ({ name, job: {}, after: i === 0 ? [] : [{ step: stepNames[i - 1] ?? '' }] })),
    },
    parts: stepNames.length,
  },
};

/** Points of the run and its parts, and how often each comes at least. */
const points: Partial<Record<Point, number>> = {
  'before admit is stored': 2,
  'after admit is stored': 2,
  'before the task is sent': 3,
  'when the run begins': 3,
  'when the run ends': 3,
  'before finish is stored': 2,
  'after finish is stored': 2,
};

const cases = Object.keys(kinds).flatMap((kind) =>
  (['owner', 'workers'] as const).flatMap((victim) =>
    Object.entries(points).flatMap(([point, times]) =>
      Array.from({ length: times }, (_, i) => ({ kind, victim, point: point as Point, nth: i + 1 })).slice(
        -sized(1, 3),
      ),
    ),
  ),
);

describe('a process dies at a certain point', () => {
  it.each(cases)('a job with $kind, $victim, $point, time $nth: ends once after its parts', async (one) => {
    const { kind, victim, point, nth } = one;
    const { sharding, workflow, parts } = kinds[kind] ?? { parts: 0 };
    const world = new World({
      ...settingsOf(2),
      partitions: 1,
      groups: 1,
      workersPerGroup: workers,
      loadUntilMs: 0,
      stepMs: 0,
      storeHasClock: true,
    });
    const { scheduler, history, db } = world;
    await scheduler.runUntil(3_000);
    const hit = crashAt(world, point, nth, victim);
    let id = world.newId();
    const succeeds = (name: string): boolean => planOfStep(partIdOf(id, name)).outcome === 'SUCCESS';
    const fits = (): boolean =>
      workflow === undefined ? sharding !== undefined || partCount(id) === parts : stepNames.every(succeeds);
    while (!fits()) id = world.newId();
    const type = workflow === undefined ? '' : 'lts.workflow';
    const job = { instance_id: id, task_id: 'root', node_group: nodeGroup, type };
    const bytes = encodeJob({ ...job, sharding: sharding ?? null, workflow: workflow ?? null });
    const plans = Array.from({ length: 5 }, () => ({
      durationMs: 50,
      outcome: 'SUCCESS' as const,
      retryInMs: 0,
      stubborn: false,
    }));
    world.clients[0]?.submit({ id, taskId: 'root', nodeGroup, bytes, atMostOnce: false, needFeedback: false, plans });
    const run = (): string | undefined => db.tables.byId.get(id)?.state;
    for (let at = 4_000; at < 120_000 && !finalStates.includes(run() ?? ''); at += 1_000) await scheduler.runUntil(at);
    await scheduler.runUntil(scheduler.now + 2_000);
    expect(hit(), 'the point was reached').toBe(nth);
    history.check(db.tables, true);
    expect(history.violations).toEqual([]);
    expect(run()).toBe('SUCCEEDED');
    const stored = [...db.tables.rows.values()].filter(({ policy }) => policy.parent === id);
    expect(stored.map(({ state }) => state)).toEqual(Array.from({ length: parts }, () => 'SUCCEEDED'));
    expect(new Set(stored.map(({ key }) => key)).size).toBe(parts);
  });
});
