import type { JSX } from 'preact';
import { useEffect } from 'preact/hooks';
import { formatFullTime, formatType } from '../format.ts';
import { Fact } from '../components/fact.tsx';
import { Loaded } from '../components/loaded.tsx';
import { Feed } from '../components/feed.tsx';
import { Log } from '../components/log.tsx';
import { JobDetails } from '../components/job-details.tsx';
import { isLive, PeriodTag, RunTable } from '../components/run-table.tsx';
import { badStates, failedStepsText, stateOf, StateMark } from '../components/state.tsx';
import { RelativeTime, Block, CopyButton, Time } from '../components/text.tsx';
import { Timeline } from '../components/timeline.tsx';
import { WaitCauses } from '../components/wait-causes.tsx';
import { WithWorkflows } from '../components/on-demand.tsx';
import { About } from '../components/names.tsx';
import { addressOf, runAddress, scheduleAddress } from '../state/address.ts';
import { type Job, num, type Run as RunData } from '../state/calls.ts';
import { useWatch } from '../state/live.ts';
import { denialReason } from '../state/session.ts';
import { failedStates } from '../state/reruns.ts';
import { t } from '../texts/texts.ts';
import { readJournal } from '../../../../shared/workflow/journal.ts';
import { DurableSteps } from '../workflow/durable-steps.tsx';
import { decisionOf, RunState, WaitCard } from '../workflow/waits.tsx';
import { changeTexts } from '../texts/change-texts.ts';
import { nameOfRuns, useOuterRuns } from '../workflow/outer-run.ts';
import { FailureFacts } from '../failures/failure-state.tsx';
import { RunActions } from '../actions/run-action-bar.tsx';
import { shownTaskId } from '../../../../shared/job/names/shown-task-id.ts';
import { escapeInvisible } from '../format.ts';
import { handledRunOf } from '../../../../shared/definitions/failure.ts';

/** Page of one run: wait causes, attempts, log and actions. */
export function Run({ id }: { id: string }): JSX.Element {
  const found = useWatch('AdminService/GetInstance', {
    instance_id: id,
    with_steps: true,
    with_parts: true,
    with_links: true,
    follow_submit: true,
  });
  return (
    <Loaded watched={found}>{({ instance }) => (instance === undefined ? null : <RunDetails run={instance} />)}</Loaded>
  );
}

function RunDetails({ run }: { run: RunData }): JSX.Element {
  const id = run.instance_id ?? '';
  const job = run.job ?? {};
  const attempts = useWatch('AdminService/ListAttempts', { instance_id: id });
  const outer = useOuterRuns(run);
  const name = shownTaskId(job);
  useEffect(() => {
    document.title = `${escapeInvisible(name)} · LTS`;
  }, [name]);
  const isWorkflow = job.workflow !== undefined;
  // Its card says all that the wait reason would.
  const isAsking = job.wait?.approval === true && stateOf(run) === 'WAITING';
  const isDurable = readJournal(run.run_state?.checkpoint) !== undefined;
  const mayHaveParts = !isWorkflow && (job.sharding !== undefined || num(run.attempt) > 0);
  return (
    <>
      <header class="page-head">
        <h1>
          <StateMark run={run} />
          <span class="name">{name}</span>
          <PeriodTag run={run} />
          {num(run.failed_steps) > 0 && <small class="warn">{failedStepsText(run)}</small>}
        </h1>
        {run.erased ? <p class="soft">{changeTexts.erased}</p> : <RunActions run={run} outer={outer} />}
      </header>
      <About job={job} />
      <Facts run={run} outer={outer} />
      {job.wait && <WaitCard run={run} wait={job.wait} />}
      {isLive(run) && stateOf(run) !== 'EXECUTING' && !isAsking && (
        <WaitCauses id={id} job={job} hidesSleep={isDurable} />
      )}
      {stateOf(run) === 'EXECUTING' && <Progress run={run} />}
      {isWorkflow && <WithWorkflows>{({ RunSteps }) => <RunSteps run={run} />}</WithWorkflows>}
      {!isWorkflow && !isLive(run) && (run.message ?? '') !== '' && !decisionOf(run, job.wait) && (
        <div class={badStates.includes(stateOf(run)) ? 'result bad' : 'result'}>
          <Block text={t.runMessage(run.message ?? '')} />
        </div>
      )}
      {isDurable && <DurableSteps key={`steps ${id}`} run={run} />}
      <Loaded watched={attempts}>
        {({ attempts: list = [] }) =>
          list.length > Number(isWorkflow) && <Timeline run={run} attempts={list} hasAxis={!isDurable} />
        }
      </Loaded>
      <RunState run={run} />
      {mayHaveParts && <Parts id={id} sharding={job.sharding} total={run.parts} />}
      {!isWorkflow && !run.erased && num(run.attempt) > 0 && <FeedAndLog key={id} run={run} />}
      <JobDetails job={job} run={run} />
    </>
  );
}

function FeedAndLog({ run }: { run: RunData }): JSX.Element {
  const [id, group] = [run.instance_id ?? '', run.job?.node_group ?? ''];
  return (
    <>
      {denialReason('JobService/ReadFeed', group) === undefined && <Feed id={id} group={group} />}
      {denialReason('AdminService/ListLogs', group) === undefined && (
        <Log id={id} attempts={num(run.attempt)} isLive={isLive(run)} />
      )}
    </>
  );
}

function Facts({ run, outer = [] }: { run: RunData; outer: readonly RunData[] | undefined }): JSX.Element {
  const { job = {}, instance_id: id = '' } = run;
  const [group, task] = [job.node_group ?? '', job.task_id ?? ''];
  const scheduled = num(run.scheduled_time);
  const traceId = job.trace_parent?.split('-')[1];
  return (
    <dl class="facts">
      <Fact name={t.group}>
        <a href={addressOf('runs', { group })}>{group}</a>
      </Fact>
      <Fact name={t.type}>{formatType(job.type)}</Fact>
      {scheduled > 0 && (
        <Fact name={t.scheduledFor}>
          <a href={scheduleAddress(group, task)} title={formatFullTime(scheduled)}>
            <Time at={scheduled} />
          </a>
        </Fact>
      )}
      <Fact name={t.accepted}>
        <Time at={num(run.created_at)} />
      </Fact>
      {num(run.ended_at) > 0 && (
        <Fact name={t.ended}>
          <Time at={num(run.ended_at)} />{' '}
          <span class="soft">
            (<RelativeTime at={num(run.ended_at)} />)
          </span>
        </Fact>
      )}
      <FailureFacts run={run} />
      {run.parent !== undefined && (
        <Fact name={t.partOf}>
          <a href={runAddress(run.parent)}>{nameOfRuns(outer) || t.openRun}</a>
        </Fact>
      )}
      <LinkedRuns run={run} />
      <Fact name={t.otherRuns}>
        <a href={addressOf('runs', { task, group })}>{t.sameTask}</a>
      </Fact>
      {traceId !== undefined && (
        <Fact name={t.traceId} class="code">
          {traceId}
          <CopyButton text={traceId} />
        </Fact>
      )}
      <Fact name="Id" class="code">
        {id}
        <CopyButton text={id} />
      </Fact>
    </dl>
  );
}

/** Links to the runs that this one follows from or leads to. */
function LinkedRuns({ run }: { run: RunData }): JSX.Element {
  const links = [
    [t.retryOf, run.retry_of],
    [t.ranAgainAs, run.retried_as],
    [t.handles, handledRunOf(run.job?.task_id ?? '')],
    [t.handledBy, run.handled_by],
  ] as const;
  return (
    <>
      {links.map(
        ([name, id]) =>
          id !== undefined && (
            <Fact key={name} name={name}>
              <a href={runAddress(id)}>{t.openRun}</a>
            </Fact>
          ),
      )}
    </>
  );
}

function Progress({ run }: { run: RunData }): JSX.Element | null {
  const progress = num(run.progress);
  const text = t.runMessage(run.progress_text ?? '');
  if (progress === 0 && text === '') return null;
  return (
    <p class="progress">
      <progress value={progress} aria-label={t.progress} />
      <strong>{Math.round(progress * 100)} %</strong> {text}
    </p>
  );
}

const maxShownParts = 20;

/** Lists the shards or other parts of a run, if it has any. */
function Parts({
  id,
  sharding,
  total,
}: {
  id: string;
  sharding: Job['sharding'];
  total: RunData['parts'];
}): JSX.Element {
  const found = useWatch('AdminService/ListInstances', { parent: id, page_size: 200, with_steps: true });
  const runs = found.data?.instances ?? [];
  const isWholeList = !found.data?.next_page_token;
  const ofFailed = { parent: id, states: [...failedStates], page_size: maxShownParts, with_steps: true };
  const failed = useWatch('AdminService/ListInstances', isWholeList ? undefined : ofFailed).data?.instances;
  if (runs.length === 0 && sharding === undefined) return <></>;
  const counts = new Map<string, RunData[]>();
  for (const run of runs) counts.set(stateOf(run), [...(counts.get(stateOf(run)) ?? []), run]);
  const isBad = (run: RunData): boolean => ['FAILED', 'LOST'].includes(stateOf(run));
  const bad = (!isWholeList && failed) || runs.filter(isBad);
  const nameOf = (run: RunData): string => {
    const name = shownTaskId(run.job);
    const parameter = sharding?.parameters?.[Number(name)];
    return parameter === undefined ? name : `${name} · ${parameter}`;
  };
  const shown = [...bad, ...runs.filter((run) => !isBad(run))].slice(0, maxShownParts);
  return (
    <section>
      <h2>{t.parts}</h2>
      <p class="tally">
        {total && (
          <strong>
            {t.partsDone(num(total.succeeded) + num(total.failed), num(total.total), total.has_more === true)}
            {num(total.failed) > 0 && t.partsFailed(num(total.failed))}
          </strong>
        )}
        {(isWholeList || !total ? [...counts] : []).map(([state, [first, ...more]]) => (
          <span key={state}>
            {first && <StateMark run={first} />} {more.length + 1}
          </span>
        ))}
        <a href={addressOf('runs', { parent: id })}>{t.allParts}</a>
      </p>
      <RunTable runs={shown} label={t.parts} title={t.part} nameOf={nameOf} />
    </section>
  );
}
