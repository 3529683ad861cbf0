import type { UntypedHandleCall } from '@grpc/grpc-js';
import { runGrid, toRunSummary } from '../features/reruns/run-grid.ts';
import { listPeriods, readSchedule } from '../features/reruns/list-periods.ts';
import { skippedTimeOf } from '../features/schedules/firing/skipped-times.ts';
import { type SkipDeps, skipNextTime } from '../features/schedules/edits/skip-next-time.ts';
import {
  type DismissDeps,
  dismissalOf,
  dismissPeriods,
  openPeriodNames,
} from '../operations/problems/period-requests.ts';
import { originOf, startCheckOf } from '../../../shared/access/passed-caller.ts';
import type { CompareScheduleRequest__Output } from '../../../shared/grpc/generated/lts/v1/CompareScheduleRequest.ts';
import type { CompareScheduleResponse } from '../../../shared/grpc/generated/lts/v1/CompareScheduleResponse.ts';
import type { DeleteScheduleRequest__Output } from '../../../shared/grpc/generated/lts/v1/DeleteScheduleRequest.ts';
import type { DeleteScheduleResponse } from '../../../shared/grpc/generated/lts/v1/DeleteScheduleResponse.ts';
import type { UpdateScheduleRequest__Output } from '../../../shared/grpc/generated/lts/v1/UpdateScheduleRequest.ts';
import type { UpdateScheduleResponse } from '../../../shared/grpc/generated/lts/v1/UpdateScheduleResponse.ts';
import { invalidField, LtsError } from '../../../shared/errors/lts-error.ts';
import { decodeJob } from '../../../shared/grpc/codecs/job-codec.ts';
import type { Handlers, IncomingCall } from '../../../shared/grpc/handlers.ts';
import type { Schedule } from '../../../shared/grpc/generated/lts/v1/Schedule.ts';
import type { ReceivedOf, ReplyOf } from '../../../shared/grpc/methods.ts';
import { unaryHandlers } from '../../../shared/grpc/unary-handlers.ts';
import { changedSecrets } from '../../../shared/job/built-in-jobs.ts';
import {
  checkPreview,
  checkScheduleList,
  checkScheduleName,
  checkTrigger,
} from '../../../shared/job/check-schedule-request.ts';
import type { Clock } from '../../../shared/time/clock.ts';
import { textsOf } from '../../../shared/rerun/plan.ts';
import type { AuditTrail } from '../access/audit/audit-trail.ts';
import { scheduleOwners } from '../features/definitions/applied.ts';
import type { Definitions } from '../features/definitions/apply-definitions.ts';
import type { Catalog } from '../store/catalog/catalog.ts';
import { maxListedIds } from '../core/complete/cancellation.ts';
import type { Ownership } from '../core/ownership/ownership.ts';
import type { LastRuns } from '../features/schedules/upkeep/last-runs.ts';
import type { ScheduleQueries } from '../store/schedule-store.ts';
import { backfill, type BackfillDeps } from '../features/reruns/backfill.ts';
import { forecastSchedules } from '../features/schedules/lists/forecast-schedules.ts';
import { previewCalendar, previewSchedule } from '../features/schedules/firing/preview-times.ts';
import { findVersion, listVersions } from '../features/schedules/lists/schedule-versions.ts';
import type {
  ScheduleControl,
  ScheduleName,
  StartedSchedule,
  StoppedRuns,
} from '../features/schedules/edits/schedule-control.ts';
import { listSchedules } from '../features/schedules/lists/list-schedules.ts';
import { listDeleted } from '../features/schedules/lists/list-deleted.ts';
import { toLastRun, toPastSchedule, toSchedule } from '../features/schedules/lists/schedule-views.ts';
import type { WithAudit } from '../store/audit-store.ts';
import type { WithStatus } from '../store/status-store.ts';
import { unchangedCalls } from '../access/audit/unchanged-calls.ts';

export interface ScheduleDeps extends BackfillDeps, DismissDeps, SkipDeps {
  schedules: ScheduleControl;
  definitions: Definitions;
  catalog: Catalog;
  audit: Pick<AuditTrail, 'recordChange'>;
  lastRuns: LastRuns;
  store: BackfillDeps['store'] &
    DismissDeps['store'] &
    WithStatus<keyof ScheduleQueries | 'findInstance' | 'listByIds'> &
    WithAudit<'listAudit'>;
  ownership: Pick<Ownership, 'requireAccepting' | 'require'>;
  clock: Clock;
}

/** An empty job, because clearing fields needs no values. */
const noJob = decodeJob(Buffer.alloc(0));

type DocumentDeps = Pick<ScheduleDeps, 'catalog' | 'clock'>;
type Named = Pick<DeleteScheduleRequest__Output, 'node_group' | 'task_id'>;

function refuseApplyAll(): never {
  throw new LtsError('UNSUPPORTED', 'this is a JobTracker; only gateways (JobClient) serve ApplyAll: name one of them');
}

/** Serves ScheduleService. The owner of a group changes its schedules; any owner lists them from the store. */
export function scheduleService(handlers: Handlers, deps: ScheduleDeps): Record<string, UntypedHandleCall> {
  const { schedules, calendars, store, ownership, clock } = deps;
  return unaryHandlers<'ScheduleService'>(handlers, {
    ApplyAll: refuseApplyAll,
    ...periodHandlers(deps),
    GetSchedule: (request) => showSchedule(deps, request),
    ListSchedules: (request) => listPage(deps, request),
    ApplyDefinitions: (request, call) => applyDefinitions(deps, request, call),
    PutSchedule: (request, call) => putSchedule(deps, request, call),
    ListAppliedGroups: ({ owner }) => deps.definitions.groupsOf(owner),
    SuspendSchedule: async (request) => {
      const { schedule, nextTimes, changed, runs } = await schedules.suspend(nameIn(request));
      return { schedule: await described(deps, toSchedule(schedule, nextTimes)), changed, ...toRuns(runs) };
    },
    ResumeSchedule: async (request, call) => {
      const { schedule, nextTimes, changed } = await schedules.resume(startedBy(call, request));
      return { schedule: await described(deps, toSchedule(schedule, nextTimes)), changed };
    },
    DeleteSchedule: async (request) => toRuns(await schedules.remove(nameIn(request))),
    RestoreSchedule: (request, call) => deps.definitions.restore(startedBy(call, request)),
    TriggerSchedule: (request, call) => trigger(schedules, request, call),
    TriggerOnNode: (request, call) => trigger(schedules, request, call),
    PreviewTrigger: (request) => previewTrigger(deps, request),
    UpdateSchedule: (request, call) => updateSchedule(deps, request, call),
    CompareSchedule: (request) => compareSchedule(schedules, request),
    BackfillSchedule: (request, call) => {
      nameIn(request);
      deps.ownership.require(request.node_group);
      unchangedCalls.add(call);
      return backfill({ ...deps, checkStart: startCheckOf(call), onStart: () => unchangedCalls.delete(call) }, request);
    },
    ListScheduleVersions: (request) => {
      nameIn(request);
      ownership.requireAccepting();
      return listVersions(store, request);
    },
    ForecastSchedules: async (request) => {
      ownership.requireAccepting();
      await deps.catalog.refresh();
      return forecastSchedules({ ...deps, plans: deps.scheduler.plans }, request);
    },
    PreviewSchedule: (request) => {
      const { namespace: _namespace, spread_by: _spread, ...preview } = request;
      checkPreview(preview);
      return previewSchedule(calendars, request, clock);
    },
    PreviewCalendar: (request) => previewCalendar(calendars, request),
  });
}

function periodHandlers(deps: ScheduleDeps): {
  [Name in 'ListPeriods' | 'GetRunGrid' | 'DismissPeriods' | 'SkipNextTime']: (
    request: ReceivedOf<`ScheduleService/${Name}`>,
    call: IncomingCall,
  ) => Promise<ReplyOf<`ScheduleService/${Name}`>>;
} {
  return {
    ListPeriods: async (request) => {
      deps.ownership.requireAccepting();
      const periods = await listPeriods(deps, await readSchedule(deps, nameIn(request)), request.period);
      return { periods: periods.map(({ row, ...period }) => ({ ...period, ...(row && { run: toRunSummary(row) }) })) };
    },
    GetRunGrid: async (request) => {
      deps.ownership.requireAccepting();
      return { columns: await runGrid(deps, nameIn(request)) };
    },
    DismissPeriods: async (request, call) => {
      const dismissal = dismissalOf(originOf(call).caller, request.note, deps.clock);
      const dismissed = await dismissPeriods(deps, nameIn(request), request.period, dismissal);
      // A deleted schedule may still have open periods.
      if (dismissed === 0) await showSchedule(deps, { ...request, live_only: true });
      return { dismissed };
    },
    SkipNextTime: async (request) => {
      await skipNextTime(deps, nameIn(request), request.undo);
      return showSchedule(deps, { ...request, live_only: true });
    },
  };
}

async function listPage(
  deps: ScheduleDeps,
  request: ReceivedOf<'ScheduleService/ListSchedules'>,
): Promise<ReplyOf<'ScheduleService/ListSchedules'>> {
  checkScheduleList(request);
  deps.ownership.requireAccepting();
  if (request.state === 'SCHEDULE_STATE_DELETED') return listDeleted(deps.store, request);
  const withOpenPeriods = request.failing ? openPeriodNames(deps.catalog).keys() : [];
  const page = await listSchedules(deps, request, deps.clock.now(), withOpenPeriods);
  return { ...page, schedules: await withDocuments(deps, await withDeletions(deps, page.schedules ?? [])) };
}

/** Tells each live schedule when the one before it was deleted. The first of a task has version 1. */
async function withDeletions({ store }: ScheduleDeps, schedules: Schedule[]): Promise<Schedule[]> {
  const later = schedules.filter(({ version }) => Number(version) > 1);
  const tasks = later.map(({ job }) => ({ nodeGroup: job?.node_group ?? '', taskId: job?.task_id ?? '' }));
  const times = tasks.length === 0 ? [] : await store.status.findDeletions(tasks);
  const deletions = new Map(later.map((each, at) => [each, times[at]]));
  return schedules.map((each) =>
    deletions.get(each) ? { ...each, former_deleted_at: deletions.get(each) ?? 0 } : each,
  );
}

function previewTrigger(
  { schedules }: ScheduleDeps,
  { own_data: hasOwnData, ...request }: ReceivedOf<'ScheduleService/PreviewTrigger'>,
): Promise<ReplyOf<'ScheduleService/PreviewTrigger'>> {
  checkTrigger(request);
  const { scheduled_time: scheduledTime, sample: isSample, whole_period: isWhole } = request;
  return schedules.previewTrigger(nameIn(request), { scheduledTime, hasOwnData, isSample, isWhole });
}

async function showSchedule(
  deps: ScheduleDeps,
  request: ReceivedOf<'ScheduleService/GetSchedule'>,
): Promise<ReplyOf<'ScheduleService/GetSchedule'>> {
  const [schedule = {}] = await withDeletions(deps, [await getSchedule(deps, request)]);
  return { schedule: await described(deps, schedule) };
}

async function described(deps: DocumentDeps, schedule: Schedule): Promise<Schedule | null> {
  return (await withDocuments(deps, [schedule]))[0] ?? null;
}

async function getSchedule(deps: ScheduleDeps, request: ReceivedOf<'ScheduleService/GetSchedule'>): Promise<Schedule> {
  const found = await deps.schedules.get(nameIn(request), request.live_only);
  if (!('schedule' in found)) return toPastSchedule(found);
  const lastRuns = request.live_only ? [] : await deps.lastRuns.of(found.schedule);
  return { ...toSchedule(found.schedule, found.nextTimes), last_runs: lastRuns.map(toLastRun) };
}

/** Reads the catalog after the schedules, because a schedule is in the entry of its owner before it exists. */
async function withDocuments({ catalog, clock }: DocumentDeps, schedules: Schedule[]): Promise<Schedule[]> {
  await catalog.refresh();
  const ownerOf = scheduleOwners(catalog);
  const open = openPeriodNames(catalog);
  return schedules.map((each) => {
    const { node_group: group = '', task_id: task = '' } = each.job ?? {};
    const skipped = skippedTimeOf(catalog, group, task) ?? 0;
    return {
      ...each,
      owner: ownerOf(group, task),
      open_periods: open.get(`${group} ${task}`) ?? [],
      skipped_time: skipped > clock.now() ? skipped : 0,
    };
  });
}

function applyDefinitions(
  { definitions, audit }: ScheduleDeps,
  request: ReceivedOf<'ScheduleService/ApplyDefinitions'>,
  call: IncomingCall,
): Promise<ReplyOf<'ScheduleService/ApplyDefinitions'>> {
  if (request.unowned) return definitions.record(request);
  return definitions.apply(request, (change) => audit.recordChange(call, change), startCheckOf(call));
}

function putSchedule(
  { definitions, audit }: ScheduleDeps,
  request: ReceivedOf<'ScheduleService/PutSchedule'>,
  call: IncomingCall,
): Promise<ReplyOf<'ScheduleService/PutSchedule'>> {
  return definitions.put(request, (change) => audit.recordChange(call, change));
}

async function updateSchedule(
  { schedules, store, ownership, catalog, clock }: ScheduleDeps,
  request: UpdateScheduleRequest__Output,
  call: IncomingCall,
): Promise<UpdateScheduleResponse> {
  const { instance_id: instanceId, job, fields, version, restore_version: restored } = request;
  const isRestore = restored !== 0;
  const name = startedBy(call, request);
  if (isRestore && (job !== null || fields.length > 0))
    throw new LtsError('INVALID_ARGUMENT', 'restore_version restores the whole job; give neither job nor fields');
  if (!isRestore && job === null && fields.length === 0)
    throw invalidField('job', 'job is missing; give the new values in it');
  if (version < 0 || !Number.isSafeInteger(version))
    throw invalidField('version', `version is ${version}; use that of GetSchedule, or 0 for any`);
  if (isRestore) ownership.require(name.nodeGroup);
  const change = isRestore ? await findVersion(store, name, restored) : (job ?? noJob);
  const order = { ...name, instanceId, change, fields, version, isRestore };
  const { schedule, nextTimes, warnings } = await schedules.update(order);
  const skipped = skippedTimeOf(catalog, name.nodeGroup, name.taskId) ?? 0;
  if (skipped > clock.now() && (nextTimes[0] ?? skipped) !== skipped)
    warnings.push(
      'the skipped time is not its next one any more, so the next one runs; skip it again if you still want that',
    );
  return { schedule: await described({ catalog, clock }, toSchedule(schedule, nextTimes)), warnings };
}

async function compareSchedule(
  schedules: ScheduleControl,
  request: CompareScheduleRequest__Output,
): Promise<CompareScheduleResponse> {
  const found = await schedules.get(nameIn(request), true);
  const { job: stored = Buffer.alloc(0) } = 'schedule' in found ? found.schedule : found;
  return { changed_values: changedSecrets(decodeJob(stored), request.job ?? noJob) };
}

function nameIn({ node_group, task_id }: Named): ScheduleName {
  checkScheduleName({ node_group, task_id });
  return { nodeGroup: node_group, taskId: task_id };
}

function startedBy(call: IncomingCall, request: Named): StartedSchedule {
  return { ...nameIn(request), checkStart: startCheckOf(call) };
}

function toRuns({ running, cancelled, more }: StoppedRuns): DeleteScheduleResponse {
  return {
    running_instance_ids: running.slice(0, maxListedIds),
    cancelled_instance_ids: cancelled.slice(0, maxListedIds),
    running_count: running.length,
    cancelled_count: cancelled.length,
    more,
  };
}

async function trigger(
  schedules: ScheduleControl,
  { _payload, ...request }: ReceivedOf<'ScheduleService/TriggerSchedule'> & { node_id?: string },
  call: IncomingCall,
): Promise<ReplyOf<'ScheduleService/TriggerSchedule'>> {
  checkTrigger(request);
  const { instance_id: instanceId, ext_params: extParams, payload, scheduled_time: scheduledTime, node_id } = request;
  const run = await schedules.trigger({
    ...startedBy(call, request),
    instanceId,
    extParams,
    payload,
    scheduledTime,
    isByUser: true,
    isSample: request.sample,
    isWhole: request.whole_period,
    unlessRunAfter: request.unless_run_after,
    pin: node_id === undefined ? null : { node_id, process_id: '' },
  });
  if (run.isResent) unchangedCalls.add(call);
  return { instance_id: run.instanceId, waits: run.waits, warnings: textsOf(run.plan ?? []), plan: run.plan ?? [] };
}
