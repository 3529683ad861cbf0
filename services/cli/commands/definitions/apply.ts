import type { ValuesOf } from '../../../../shared/config/settings.ts';
import type { OwnedDefinitions } from '../../../../shared/definitions/apply-owned.ts';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import type { ClientHandler } from '../../command.ts';
import { counted } from '../../../../shared/text/counted.ts';
import type { applyOptions } from './options.ts';
import { catalogKinds } from '../../../../shared/catalog/kinds.ts';
import { entrySteps } from './entry-steps.ts';
import { groupSteps } from './group-steps.ts';
import { beforePruning, isCounted, jobStep, pruneSteps } from './job-steps.ts';
import { ownedSteps } from './owned-steps.ts';
import { type Definitions, readDefinitions } from './read-definitions.ts';
import type { Step } from './step.ts';
import { UsageError } from '../../usage-error.ts';
import type { Job } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import type { Target } from '../../target.ts';
import { failed, References } from './references.ts';
import { callUnowned } from './unowned-calls.ts';
import type { Output } from '../../output/output.ts';

/** Maximum concurrent calls. */
const maxConcurrentCalls = 20;

type Options = ValuesOf<typeof applyOptions>;

/** lts apply: brings schedules, limits and the catalog in line with the files. Continues after a failure. */
export const apply: ClientHandler<Options> = async ({ args, options, target, output }) => {
  const files = [...options.file, ...args.filter((file) => file !== undefined)];
  if (files.length === 0) throw new UsageError('name the files, such as: lts apply nightly.yaml');
  const { owned, others } = byOwner(readDefinitions(files, target.namespace, options.sharedCalendars), options);
  // An old revision must not change limits or the catalog either.
  const planned = owned ? await ownedSteps({ ...owned, isDryRun: true }, target) : [];
  if (planned === undefined) {
    output.data([], () => '');
    output.message(`nothing was changed, because ${options.owner} has applied a higher revision; see --force`);
    return 'ok';
  }
  const ofGroups = await groupSteps(others, target);
  const ofJobs = await mapInBatches(others.jobs, async (job) => ({
    job,
    step: await jobStep(job, target, options.force),
  }));
  const ofKinds = await Promise.all(catalogKinds.map((kind) => entrySteps(kind, others, target)));
  const unwanted =
    options.prune && !owned ? [...(await pruneSteps(others, target)), ...ofKinds.flatMap((each) => each.unwanted)] : [];
  const run = (step: Step): Promise<Step> => runStep(step, options.dryRun);
  const references = new References(others, target);
  // One entry after the other, because entries and schedules refer to earlier entries.
  const ofEntries = await mapInBatches(
    ofKinds.flatMap((each) => each.steps),
    (step) => references.runEntry(step, run),
    1,
  );
  const done = [
    ...(await mapInBatches(ofGroups, run)),
    ...(await runJobs(ofJobs, references, options.dryRun, target)).map((step) => beforePruning(step, unwanted)),
    ...ofEntries,
  ];
  const held = await heldBack(owned?.jobs ?? [], planned, references);
  done.push(...held.values());
  // Do not prune after a failure: an unlisted schedule may be the predecessor of one that could not be created.
  const hasFailed = done.some(({ outcome }) => outcome === 'FAILED');
  const rest = owned && {
    ...owned,
    jobs: owned.jobs.filter((job) => !held.has(job)),
    prunes: owned.prunes && !hasFailed,
  };
  if (rest) done.push(...((await ownedSteps(rest, target)) ?? []));
  if (!hasFailed) done.push(...(await mapInBatches(unwanted, run)));
  const rows = printSteps(done, output);
  if (hasFailed && unwanted.length > 0)
    output.message(
      `--prune deletes nothing after a failure; these stay: ${unwanted.map(({ node_group: group, name }) => `${group}/${name}`).join(', ')}`,
    );
  if (options.dryRun && rows > 0) output.message('nothing was changed; run it again without --dry-run');
  return done.some(({ outcome }) => outcome === 'FAILED') ? 'failed' : 'ok';
};

/** Prints the steps with their warnings, and returns the number of rows. */
function printSteps(done: readonly Step[], output: Output): number {
  const shown = output.isJson ? done : done.filter(({ outcome }) => outcome !== 'UNCHANGED');
  const rows = shown.map(({ outcome, what, node_group: group, name, changes }) => [
    outcome,
    what,
    group,
    name,
    changes,
  ]);
  output.data(shown, () => (rows.length === 0 ? '' : { head: ['outcome', 'what', 'group', 'name', 'changes'], rows }));
  for (const warning of done.flatMap(({ warnings = [] }) => warnings)) output.message(warning);
  const count = done.length - shown.length;
  if (count > 0) output.message(`${counted(count, 'entry is', 'entries are')} as the files say`);
  return rows.length;
}

/** Applies schedules without an owner. A dry run asks the trackers what they would refuse. */
async function runJobs(
  planned: readonly { job: Job; step: Step }[],
  references: References,
  isDryRun: boolean,
  target: Target,
): Promise<Step[]> {
  const forecasts = await callUnowned(
    planned.flatMap(({ job, step }) => (isDryRun && step.run ? [job] : [])),
    true,
    target,
  );
  const done = await mapInBatches(planned, async ({ job, step }) => {
    const fault = step.run && ((await references.faultOfJob(job)) ?? forecasts.get(job)?.refusal);
    return { job, step: await runStep(failed(step, fault), isDryRun) };
  });
  const applied = done.filter(({ job, step }) => !isDryRun && isCounted(job) && step.outcome !== 'FAILED');
  const records = await callUnowned(
    applied.map(({ job }) => job),
    false,
    target,
  );
  return done.map(({ job, step }) => {
    const refusal = records.get(job)?.refusal;
    const warning = `${step.node_group}/${step.name} is not recorded, so an apply after its end may start it again: ${refusal}`;
    return refusal ? { ...step, warnings: [...(step.warnings ?? []), warning] } : step;
  });
}

/** Returns the failures of an owner's jobs that would be written although their calendar is missing or has failed. */
async function heldBack(
  jobs: readonly Job[],
  planned: readonly Step[],
  references: References,
): Promise<Map<Job, Step>> {
  const held = new Map<Job, Step>();
  for (const job of jobs) {
    const fault = await references.faultOfJob(job);
    const step =
      fault &&
      planned.find(
        ({ what, node_group: group, name }) => what === 'schedule' && group === job.node_group && name === job.task_id,
      );
    if (step && ['CREATED', 'CHANGED'].includes(step.outcome))
      held.set(job, { ...step, outcome: 'FAILED', changes: fault, warnings: [] });
  }
  return held;
}

/** Separates the definitions that --owner declares from the others. */
function byOwner(all: Definitions, options: Options): { owned?: OwnedDefinitions; others: Definitions } {
  const { owner, revision, force, dryRun: isDryRun, prune: prunes, keepEdits: keepsEdits } = options;
  if (owner === undefined && revision !== undefined) throw new UsageError('--revision needs --owner');
  if (owner === undefined && keepsEdits) throw new UsageError('--keep-edits needs --owner');
  if (owner === undefined) return { others: all };
  const handlers = all.entries.flatMap(({ kind, value }) => (kind === 'handler' ? [value] : []));
  const entries = all.entries.filter(({ kind }) => kind !== 'handler');
  return {
    owned: { owner, revision, force, isDryRun, prunes, keepsEdits, jobs: all.jobs, handlers },
    others: { ...all, jobs: [], entries },
  };
}

async function runStep({ run, ...step }: Step, isDryRun: boolean): Promise<Step> {
  if (isDryRun || run === undefined) return step;
  try {
    const warnings = [...(step.warnings ?? [])];
    await run((text) => warnings.push(text));
    return warnings.length === 0 ? step : { ...step, warnings };
  } catch (error) {
    if (!(error instanceof LtsError)) throw error;
    return { ...step, outcome: 'FAILED', changes: `${error.reason}: ${error.message}` };
  }
}

/** Maps a list in concurrent batches. */
async function mapInBatches<T, R>(
  list: readonly T[],
  work: (item: T) => Promise<R>,
  size = maxConcurrentCalls,
): Promise<R[]> {
  const results: R[] = [];
  for (let from = 0; from < list.length; from += size)
    results.push(...(await Promise.all(list.slice(from, from + size).map(work))));
  return results;
}
