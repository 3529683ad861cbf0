import type { ValuesOf } from '../../../../shared/config/settings.js';
import type { OwnedDefinitions } from '../../../../shared/definitions/apply-owned.js';
import { LtsError } from '../../../../shared/errors/lts-error.js';
import type { ClientHandler } from '../../command.js';
import { counted } from '../../../../shared/text/counted.js';
import type { applyOptions } from './options.js';
import { catalogKinds } from '../../../../shared/catalog/kinds.js';
import { entrySteps } from './entry-steps.js';
import { groupSteps } from './group-steps.js';
import { jobStep, pruneSteps } from './job-steps.js';
import { ownedSteps } from './owned-steps.js';
import { type Definitions, readDefinitions } from './read-definitions.js';
import type { Step } from './step.js';
import { UsageError } from '../../usage-error.js';

/** Maximum concurrent calls. */
const maxConcurrentCalls = 20;

type Options = ValuesOf<typeof applyOptions>;

/** lts apply: brings schedules, limits and the catalog in line with the files. Continues after a failure. */
export const apply: ClientHandler<Options> = async ({ args, options, target, output }) => {
  const files = [...options.file, ...args.filter((file) => file !== undefined)];
  if (files.length === 0) throw new UsageError('name the files, such as: lts apply nightly.yaml');
  const { owned, others } = byOwner(readDefinitions(files, target.namespace), options);
  // An old revision must not change limits or the catalog either.
  const planned = owned ? await ownedSteps({ ...owned, isDryRun: true }, target) : [];
  if (planned === undefined) {
    output.data([], () => '');
    output.message(`nothing was changed, because ${options.owner} has applied a higher revision; see --force`);
    return 'ok';
  }
  const steps: Step[] = [
    ...(await groupSteps(others, target)),
    ...(await mapInBatches(others.jobs, (job) => jobStep(job, target))),
  ];
  const ofKinds = await Promise.all(catalogKinds.map((kind) => entrySteps(kind, others, target)));
  const unwanted =
    options.prune && !owned ? [...(await pruneSteps(others, target)), ...ofKinds.flatMap((each) => each.unwanted)] : [];
  const run = (step: Step): Promise<Step> => runStep(step, options.dryRun);
  // One entry after the other, because entries and schedules refer to earlier entries.
  const ofEntries = await mapInBatches(
    ofKinds.flatMap((each) => each.steps),
    run,
    1,
  );
  const done = [...(await mapInBatches(steps, run)), ...ofEntries];
  // Do not prune after a failure: an unlisted schedule may be the predecessor of one that could not be created.
  const hasFailed = done.some(({ outcome }) => outcome === 'FAILED');
  if (owned && !options.dryRun)
    done.push(...((await ownedSteps({ ...owned, prunes: owned.prunes && !hasFailed }, target)) ?? []));
  else done.push(...planned);
  if (!hasFailed) done.push(...(await mapInBatches(unwanted, run)));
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
  if (hasFailed && unwanted.length > 0)
    output.message(
      `--prune deletes nothing after a failure; these stay: ${unwanted.map(({ node_group: group, name }) => `${group}/${name}`).join(', ')}`,
    );
  if (options.dryRun && rows.length > 0) output.message('nothing was changed; run it again without --dry-run');
  return done.some(({ outcome }) => outcome === 'FAILED') ? 'failed' : 'ok';
};

/** Separates the definitions that --owner declares from the others. */
function byOwner(all: Definitions, options: Options): { owned?: OwnedDefinitions; others: Definitions } {
  const { owner, revision, force, dryRun: isDryRun, prune: prunes } = options;
  if (owner === undefined && (revision !== undefined || force))
    throw new UsageError('--revision and --force need --owner');
  if (owner === undefined) return { others: all };
  const handlers = all.entries.flatMap(({ kind, value }) => (kind === 'handler' ? [value] : []));
  const entries = all.entries.filter(({ kind }) => kind !== 'handler');
  return {
    owned: { owner, revision, force, isDryRun, prunes, jobs: all.jobs, handlers },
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
