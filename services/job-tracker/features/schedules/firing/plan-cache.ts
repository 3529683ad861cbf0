import { lruCache } from '../../../../../shared/lru-cache.ts';
import { planFromText, type SchedulePlan, timetableOf } from '../../../../../shared/schedule/schedule-plan.ts';
import { spreadOf } from '../../../../../shared/schedule/spread.ts';
import type { Timetable } from '../../../../../shared/schedule/timetable.ts';
import type { ScheduleRow } from '../../../store/schedule-store.ts';
import { taskName } from './guarded-runs.ts';

/** A parsed plan with its timetable. */
export interface ReadPlan {
  plan: SchedulePlan;
  timetable: Timetable;
}

/** The parsed plans of schedules in use. */
export class PlanCache {
  /** Plans by task, because the text of a plan is a long key. */
  readonly #plans = lruCache<string, ReadPlan & { text: string }>(20_000);

  of({ plan: text, nodeGroup, taskId }: Pick<ScheduleRow, 'plan' | 'nodeGroup' | 'taskId'>): ReadPlan {
    const name = taskName(nodeGroup, taskId);
    const known = this.#plans.get(name);
    if (known?.text === text) return known;
    const plan = planFromText(text);
    const read = { text, plan, timetable: timetableOf(plan, spreadOf(nodeGroup, taskId)) };
    this.#plans.set(name, read);
    return read;
  }
}
