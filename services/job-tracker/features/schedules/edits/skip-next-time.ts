import { LtsError } from '../../../../../shared/errors/lts-error.ts';
import { neverAt } from '../../../../../shared/schedule/never.ts';
import type { Clock } from '../../../../../shared/time/clock.ts';
import type { Ownership } from '../../../core/ownership/ownership.ts';
import type { ScheduleControl, ScheduleName, ShownSchedule } from './schedule-control.ts';
import type { OwnedGroups } from '../../../core/queue/owned-groups.ts';
import { type SkippedTimes, skippedTimesKind } from '../firing/skipped-times.ts';
import type { Catalog } from '../../../store/catalog/catalog.ts';

export interface SkipDeps {
  catalog: Catalog;
  schedules: Pick<ScheduleControl, 'get'>;
  ownership: Pick<Ownership, 'require'>;
  groups: OwnedGroups;
  clock: Clock;
}

/** Time for which a past skip is kept, since an outage may delay its fire. */
const keptMs = 30 * 86_400_000;
const maxTries = 20;

/** Marks the next time of a schedule as skipped, or takes that back. Throws NOT_FOUND, NOT_CHANGEABLE. */
export async function skipNextTime(deps: SkipDeps, name: ScheduleName, undo: boolean): Promise<void> {
  const { catalog, ownership, groups, clock } = deps;
  const { nodeGroup, taskId } = name;
  const [time = neverAt] = ((await deps.schedules.get(name, true)) as ShownSchedule).nextTimes;
  if (!undo && time === neverAt)
    throw new LtsError(
      'NOT_CHANGEABLE',
      `schedule ${taskId} has no next time: it is suspended, or starts after other runs`,
    );
  for (let tries = 1; ; tries++) {
    const stored = await catalog.find<SkippedTimes>(skippedTimesKind, nodeGroup);
    const times = stored?.value.filter(([task, at]) => task !== taskId && at > clock.now() - keptMs) ?? [];
    if (!undo) times.push([taskId, time]);
    if (
      await catalog.put(skippedTimesKind, nodeGroup, times, stored, groups.partitions.get(ownership.require(nodeGroup)))
    )
      break;
    if (tries === maxTries)
      throw new LtsError('VERSION_CONFLICT', `others skip times of group ${nodeGroup} now; call again`);
  }
  // A read that was under way may have replaced the new entry in memory.
  await catalog.refresh();
  if (!undo && time <= clock.now())
    throw new LtsError('NOT_CHANGEABLE', `the next time of ${taskId} has come meanwhile; if it has a run, cancel that`);
}
