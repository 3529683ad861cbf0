import { afterEach, beforeEach, describe } from 'vitest';
import { journals } from './journals.ts';
import type { MakeFixture, StoreFixture } from './fixture.ts';
import { admission } from './admission.ts';
import { alters } from './alters.ts';
import { audit } from './audit.ts';
import { batches } from './batches.ts';
import { catalog } from './catalog.ts';
import { users } from './users.ts';
import { cancelling } from './cancelling.ts';
import { demands } from './demands.ts';
import { failures } from './failures.ts';
import { fires } from './fires.ts';
import { runStates } from './run-states.ts';
import { keyedStarts } from './keyed-starts.ts';
import { keys } from './keys.ts';
import { leftRuns } from './left.ts';
import { limits } from './limits.ts';
import { model } from './model.ts';
import { ownership } from './ownership.ts';
import { purging } from './purge.ts';
import { queries } from './queries.ts';
import { endCauses } from './end-causes.ts';
import { failureStates } from './failure-states.ts';
import { erasure, groupRetention } from './erasure.ts';
import { requests } from './requests.ts';
import { results } from './results.ts';
import { runs } from './runs.ts';
import { schedules } from './schedules.ts';
import { textSearches } from './texts.ts';
import { searches } from './searches.ts';
import { shrinking } from './shrink.ts';
import { statistics } from './statistics.ts';
import { tasksAhead } from './tasks-ahead.ts';
import { turnStarts } from './turn-starts.ts';
import { setBack } from './set-back.ts';

/** Tests for every implementation of QueueStore. */
export function queueStoreConformance(name: string, make: MakeFixture): void {
  describe(`QueueStore on ${name}`, () => {
    let fixture: StoreFixture | undefined;
    beforeEach(async () => {
      fixture = await make();
    });
    afterEach(async () => {
      await fixture?.destroy();
      fixture = undefined;
    });
    const current = (): StoreFixture => {
      if (fixture === undefined) throw new Error('no bench');
      return fixture;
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
    describe('tasks ahead', () => {
      tasksAhead(current);
    });
    describe('starts in the turn of a key', () => {
      turnStarts(current);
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
      groupRetention(current);
      erasure(current);
      failureStates(current);
    });
    describe('causes of ends', () => {
      endCauses(current);
    });
    describe('request ids', () => {
      requests(current);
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
    describe('checkpoints, signals and sleep', () => {
      runStates(current);
    });

    describe('journals', () => {
      journals(current);
    });
    describe('keys', () => {
      keys(current);
    });
    describe('keyed admits with a slot', () => {
      keyedStarts(current);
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
    describe('the catalog', () => {
      catalog(current);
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
