import type { JSX } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { Loaded, onceLoaded } from '../components/loaded.tsx';
import { notify } from '../components/notice.tsx';
import { navigate, route, runAddress, scheduleAddress } from '../state/address.ts';
import { call } from '../state/call.ts';
import type { Job } from '../state/calls.ts';
import { useWatch } from '../state/live.ts';
import { namespace } from '../state/namespace.ts';
import { denialReason } from '../state/session.ts';
import { now } from '../state/time.ts';
import { f } from '../texts/form-texts.ts';
import { t } from '../texts/texts.ts';
import { draftOf, duplicateOf, jobOf, withMode } from './draft.ts';
import { isRecurring } from './field-table.ts';
import { JobForm } from './job-form.tsx';
import { releaseGuard } from './leave-guard.tsx';
import type { Problem } from './problems.ts';
import { isSame, type Values } from './values.ts';
import { newId } from '../state/new-id.ts';

/** Page that creates a job or a schedule: from nothing, or as a duplicate of the `run` or `schedule` in its address. */
export function NewJobPage(): JSX.Element {
  const { when, group, task, type, run, schedule } = Object.fromEntries(route.value.query);
  const why = denialReason('JobService/SubmitJob');
  const given = { node_group: group ?? (namespace && `${namespace}:`), task_id: task, type };
  const empty = draftOf({
    ...Object.fromEntries(Object.entries(given).filter(([, value]) => value)),
    time_zone: Intl.DateTimeFormat().resolvedOptions().timeZone,
  });
  const key = JSON.stringify([when, group, task, type, run, schedule]);
  return (
    <>
      <header class="page-head">
        <h1>{t.pages.new}</h1>
      </header>
      {why !== undefined && <p class="failure">{why}</p>}
      {(run ?? schedule) === undefined ? (
        <NewJob key={key} start={when === 'cron' ? withMode(empty, '_when', when) : empty} />
      ) : (
        <Duplicate key={key} run={run} group={group ?? ''} task={schedule ?? ''} />
      )}
    </>
  );
}

function Duplicate({ run, group, task }: { run: string | undefined; group: string; task: string }): JSX.Element {
  const ofRun = useWatch('AdminService/GetInstance', run === undefined ? undefined : { instance_id: run });
  const ofSchedule = useWatch(
    'ScheduleService/GetSchedule',
    run === undefined ? { node_group: group, task_id: task } : undefined,
  );
  const { job: defined, state } = ofSchedule.data?.schedule ?? {};
  const job: Job = ofRun.data?.instance?.job ?? {
    ...defined,
    ...(state === 'SCHEDULE_STATE_SUSPENDED' && { suspended: true }),
  };
  // The copy would lack what the user may not see.
  const why = denialReason('payloads', job.node_group);
  return (
    <Loaded<unknown> watched={onceLoaded<unknown>(run === undefined ? ofSchedule : ofRun)}>
      {() => (why === undefined ? <NewJob start={duplicateOf(job, now.peek())} /> : <p class="failure">{why}</p>)}
    </Loaded>
  );
}

function NewJob(props: { start: Values }): JSX.Element {
  const [start] = useState(props.start);
  const sent = useRef<{ job: Values; id: string } | undefined>(undefined);
  const submit = async (draft: Values): Promise<Problem | undefined> => {
    const job = jobOf(draft);
    // If the answer was lost, the same job is sent with the same id, so that it does not run twice.
    if (!isSame(job, sent.current?.job)) sent.current = { job, id: newId() };
    const { result = {} } = await call('JobService/SubmitJob', {
      job: { ...job, instance_id: sent.current?.id ?? '' },
    });
    if (result.outcome === 'SUBMIT_OUTCOME_DUPLICATE_IGNORED') return { path: 'task_id', text: t.taskTaken };
    releaseGuard();
    const isStored = result.outcome === 'SUBMIT_OUTCOME_STORED_LOCALLY';
    notify({ text: isStored ? f.storedLocally : isRecurring(draft) ? f.scheduleMade : f.jobMade });
    if (isStored) navigate('./');
    else if (isRecurring(draft)) navigate(scheduleAddress(job['node_group'] as string, job['task_id'] as string));
    else navigate(runAddress(result.instance_id ?? ''));
    return undefined;
  };
  return <JobForm start={start} button={f.submit} submit={submit} />;
}
