import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { Loaded, onceLoaded } from '../components/loaded.tsx';
import { notify } from '../components/notice.tsx';
import { navigate, scheduleAddress } from '../state/address.ts';
import { call } from '../state/call.ts';
import { num, type Schedule } from '../state/calls.ts';
import { useWatch } from '../state/live.ts';
import { denialReason } from '../state/session.ts';
import { changeTexts } from '../texts/change-texts.ts';
import { t } from '../texts/texts.ts';
import { changesOf, differing, draftOf, jobOf } from './draft.ts';
import { JobForm } from './job-form.tsx';
import { releaseGuard } from './leave-guard.tsx';
import { mergeJobs } from './merge.ts';
import type { Problem } from './problems.ts';
import { changedWaits } from './step-order.ts';
import { listAt, type Values } from './values.ts';

/** Page that edits a schedule. It never overwrites a concurrent change without a confirmation. */
export function EditSchedule({ group, task }: { group: string; task: string }): JSX.Element {
  // The form starts from the first answer, which must not be that of an earlier visit.
  const request = { node_group: group, task_id: task, live_only: true };
  const found = useWatch('ScheduleService/GetSchedule', request, { isCached: false });
  return (
    <>
      <header class="page-head">
        <h1>
          {t.edit}: <span class="name">{task}</span>
        </h1>
        <a class="button" href={scheduleAddress(group, task)}>
          {t.back}
        </a>
      </header>
      <Loaded watched={onceLoaded(found)}>
        {({ schedule = {} }) =>
          schedule.payloads_hidden === true ? (
            <p class="failure">{denialReason('payloads', group)}</p>
          ) : (
            <ScheduleEditor schedule={schedule} group={group} task={task} />
          )
        }
      </Loaded>
    </>
  );
}

/** Returns the paths of the hidden values that have changed since a version. */
async function changedValues(which: { node_group: string; task_id: string }, since: number): Promise<string[]> {
  const { versions = [] } = await call('ScheduleService/ListScheduleVersions', which);
  return versions.flatMap(({ changed_values: paths = [] }, i) => (num(versions[i + 1]?.version) >= since ? paths : []));
}

function ScheduleEditor({ schedule, group, task }: { schedule: Schedule; group: string; task: string }): JSX.Element {
  const which = { node_group: group, task_id: task };
  const [opened] = useState(schedule);
  const [before] = useState(() => draftOf(opened.job ?? {}));
  const isOutdated = schedule.version !== opened.version;
  const stored = jobOf(draftOf(schedule.job ?? {}));
  const review = async (draft: Values): Promise<string[]> => {
    const hidden = isOutdated ? await changedValues(which, num(opened.version)) : [];
    const { conflicts } = mergeJobs(jobOf(before), jobOf(draft), stored, hidden);
    return [
      ...changedWaits(listAt(before, 'workflow.steps'), listAt(draft, 'workflow.steps')),
      ...(conflicts.length > 0 ? [changeTexts.conflicts(conflicts.join(', '))] : []),
    ];
  };
  const submit = async (draft: Values): Promise<Problem | undefined> => {
    const { job, fields } = changesOf(stored, mergeJobs(jobOf(before), jobOf(draft), stored).job);
    if (fields.length === 0) return { path: '', text: t.nothingChanged };
    // The tracker refuses to overwrite a version of which the form has not warned.
    const request = { ...which, job, fields, version: schedule.version ?? 0 };
    const { warnings = [] } = await call('ScheduleService/UpdateSchedule', request);
    releaseGuard();
    notify({ text: [t.saved, ...warnings].join(' · ') });
    navigate(scheduleAddress(group, task));
    return undefined;
  };
  const changed = differing(opened.job ?? {}, schedule.job ?? {}).filter((name) => name !== 'instance_id');
  const warning = isOutdated ? changeTexts.changedMeanwhile(changed.join(', ')) : undefined;
  return <JobForm start={before} warning={warning} review={review} isEdit button={t.save} submit={submit} />;
}
