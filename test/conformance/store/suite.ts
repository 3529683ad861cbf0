import { afterEach, beforeEach, describe } from 'vitest';
import { journals } from './journals.js';
import type { MakeFixture, StoreFixture } from './fixture.js';
import { admission } from './admission.js';
import { alters } from './alters.js';
import { audit } from './audit.js';
import { batches } from './batches.js';
import { catalog } from './catalog.js';
import { users } from './users.js';
import { cancelling } from './cancelling.js';
import { demands } from './demands.js';
import { failures } from './failures.js';
import { fires } from './fires.js';
import { runStates } from './run-states.js';
import { keyedStarts } from './keyed-starts.js';
import { keys } from './keys.js';
import { leftRuns } from './left.js';
import { limits } from './limits.js';
import { model } from './model.js';
import { ownership } from './ownership.js';
import { purging } from './purge.js';
import { queries } from './queries.js';
import { endCauses } from './end-causes.js';
import { failureStates } from './failure-states.js';
import { erasure, groupRetention } from './erasure.js';
import { requests } from './requests.js';
import { results } from './results.js';
import { runs } from './runs.js';
import { schedules } from './schedules.js';
import { textSearches } from './texts.js';
import { searches } from './searches.js';
import { shrinking } from './shrink.js';
import { statistics } from './statistics.js';
import { setBack } from './set-back.js';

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
