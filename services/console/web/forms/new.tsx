import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { changesOf, type Draft, draftOf, emptyDraft, jobOf } from './draft.js';
import { JobForm } from './job-form.js';
import { Loaded } from '../components/loaded.js';
import { notify } from '../components/notice.js';
import { navigate, route, runAddress, scheduleAddress } from '../state/address.js';
import { call } from '../state/call.js';
import type { Job, Schedule } from '../state/calls.js';
import { useWatch } from '../state/live.js';
import { namespace } from '../state/namespace.js';
import { denialReason } from '../state/session.js';
import { formTexts } from '../texts/form-texts.js';
import { t } from '../texts/texts.js';

/** Page that creates a job or a schedule. */
export function NewJobPage(): JSX.Element {
  const { query } = route.value;
  const when = query.get('when') === 'cron' ? 'cron' : 'now';
  const start = {
    ...emptyDraft,
    when,
    group: query.get('group') ?? (namespace && `${namespace}:`),
    task: query.get('task') ?? '',
    type: query.get('type') ?? '',
  } as const;
  const why = denialReason('JobService/SubmitJob');
  const submit = async (draft: Draft): Promise<void> => {
    const { result = {} } = await call('JobService/SubmitJob', { job: jobOf(draft) });
    const isSchedule = draft.when === 'cron' || draft.when === 'every';
    if (result.outcome === 'SUBMIT_OUTCOME_DUPLICATE_IGNORED') throw new Error(t.taskWaits);
    if (result.outcome === 'SUBMIT_OUTCOME_STORED_LOCALLY') return notify({ text: formTexts().storedLocally });
    notify({ text: isSchedule ? formTexts().scheduleMade : formTexts().jobMade });
    if (isSchedule) navigate(scheduleAddress(draft.group.trim(), draft.task.trim()));
    else navigate(runAddress(result.instance_id ?? ''));
  };
  return (
    <>
      <header class="page-head">
        <h1>{t.pages.new}</h1>
      </header>
      {why !== undefined && <p class="failure">{why}</p>}
      <JobForm start={start} button={formTexts().submit} submit={submit} />
    </>
  );
}

/** Page that edits a schedule. It never overwrites a concurrent change without a confirmation. */
export function EditSchedule({ group, task }: { group: string; task: string }): JSX.Element {
  const found = useWatch('ScheduleService/GetSchedule', { node_group: group, task_id: task, live_only: true });
  const first = found.data?.schedule;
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
      <Loaded watched={first === undefined ? found : { ...found, failure: undefined }}>
        {({ schedule = {} }) => <ScheduleEditor schedule={schedule} group={group} task={task} />}
      </Loaded>
    </>
  );
}

function changedFields({ job: before = {} }: Schedule, { job: after = {} }: Schedule): string[] {
  return (Object.keys({ ...before, ...after }) as (keyof Job)[]).filter(
    (name) => name !== 'instance_id' && JSON.stringify(before[name]) !== JSON.stringify(after[name]),
  );
}

function ScheduleEditor(props: { schedule: Schedule; group: string; task: string }): JSX.Element {
  const { group, task } = props;
  // Keep the schedule as it was when the form was opened.
  const [schedule] = useState(props.schedule);
  const before = draftOf(schedule.job ?? {});
  const submit = async (draft: Draft): Promise<void> => {
    const { job, fields } = changesOf(before, draft);
    if (fields.length === 0) throw new Error(t.nothingChanged);
    // The tracker refuses to overwrite a version of which the form has not warned.
    const request = { node_group: group, task_id: task, job, fields, version: props.schedule.version ?? 0 };
    await call('ScheduleService/UpdateSchedule', request);
    notify({ text: t.saved });
    navigate(scheduleAddress(group, task));
  };
  const warning =
    props.schedule.version === schedule.version
      ? undefined
      : formTexts().changedMeanwhile(changedFields(schedule, props.schedule).join(', '));
  return <JobForm start={before} warning={warning} isSchedule button={t.save} submit={submit} />;
}
