import { afterEach, beforeEach, describe } from 'vitest';
import type { MakeBench, StoreBench } from './queue-store-bench.js';
import { admission } from './queue-store-admission.js';
import { alters } from './queue-store-alters.js';
import { audit } from './queue-store-audit.js';
import { batches } from './queue-store-batches.js';
import { users } from './queue-store-users.js';
import { cancelling } from './queue-store-cancelling.js';
import { demands } from './queue-store-demands.js';
import { failures } from './queue-store-failures.js';
import { fires } from './queue-store-fires.js';
import { leftRuns } from './queue-store-left.js';
import { limits } from './queue-store-limits.js';
import { model } from './queue-store-model.js';
import { ownership } from './queue-store-ownership.js';
import { purging } from './queue-store-purge.js';
import { queries } from './queue-store-queries.js';
import { results } from './queue-store-results.js';
import { runs } from './queue-store-runs.js';
import { schedules } from './queue-store-schedules.js';
import { textSearches } from './queue-store-texts.js';
import { searches } from './queue-store-searches.js';
import { shrinking } from './queue-store-shrink.js';
import { statistics } from './queue-store-statistics.js';
import { setBack } from './queue-store-set-back.js';

/** Tests for every implementation of QueueStore. */
export function queueStoreConformance(name: string, make: MakeBench): void {
  describe(`QueueStore on ${name}`, () => {
    let bench: StoreBench | undefined;
    beforeEach(async () => {
      bench = await make();
    });
    afterEach(async () => {
      await bench?.destroy();
      bench = undefined;
    });
    const current = (): StoreBench => {
      if (bench === undefined) throw new Error('no bench');
      return bench;
    };
    describe('ownership', () => {
      ownership(current);
    });
    describe('admission', () => {
      admission(current);
    });
    describe('runs', () => {
      runs(current);
    });
    describe('long batches', () => {
      batches(current);
    });
    describe('demands', () => {
      demands(current);
    });
    describe('cancel', () => {
      cancelling(current);
    });
    describe('results and logs', () => {
      results(current);
    });
    describe('retention', () => {
      purging(current);
    });
    describe('statistics', () => {
      statistics(current);
    });
    describe('failures and what became of them', () => {
      failures(current);
    });
    describe('searches', () => {
      searches(current);
      textSearches(current);
    });
    describe('retention by size', () => {
      shrinking(current);
    });
    describe('limits', () => {
      limits(current);
    });
    describe('schedules', () => {
      schedules(current);
    });
    describe('fires of schedules', () => {
      fires(current);
    });
    describe('changes of schedules', () => {
      alters(current);
    });
    describe('many runs that end', () => {
      leftRuns(current);
    });
    describe('audit', () => {
      audit(current);
    });
    describe('people who log in', () => {
      users(current);
    });
    describe('a clock that was ahead', () => {
      setBack(current);
    });
    describe('queries', () => {
      queries(current);
    });
    describe('model', () => {
      model(current);
    });
  });
}
