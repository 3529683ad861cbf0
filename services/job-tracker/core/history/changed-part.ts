import { LtsError } from '../../../../shared/errors/lts-error.ts';
import { hasSavedSteps, readJournal } from '../../../../shared/workflow/journal.ts';
import { withRepeated, withReruns } from '../../store/find-runs.ts';
import { findPart } from '../queue/find-part.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';
import { jobWithRules } from '../../store/common/open-rules.ts';

/**
 * Checks a part that a rerun adds under the same name with other content, so that it starts over. Returns a warning if it
 * has done work. Throws INVALID_ARGUMENT if it is half done, is at-most-once and has succeeded, or has durable steps,
 * which would get new idempotency keys.
 */
export async function checkChangedPart(store: WithStatus<'findInstance'>, part: InstanceRow): Promise<string[]> {
  const { parent = '', taskId: name } = part;
  const find = (id: string): Promise<InstanceRow | undefined> => store.status.findInstance({ id });
  const versions = [part];
  // A part that has only taken over a result has no journal.
  const run = part.state === 'SUCCEEDED' && !part.runState ? await find(parent) : undefined;
  for (const { id } of run ? (await withRepeated(store, run)).slice(1) : [])
    versions.push((await findPart(store, id, name)) ?? part);
  const runs = await withReruns(store, versions);
  const saved = runs.filter(({ runState }) => hasSavedSteps(runState?.checkpoint));
  const isDone = runs.some(({ state }) => state === 'SUCCEEDED');
  if (saved.some(({ runState }) => !isDone || readJournal(runState?.checkpoint))) {
    const alone = `, or confirm the repeat with "lts job retry ${part.id} --payload NEW"`;
    throw new LtsError(
      'INVALID_ARGUMENT',
      `the part now has different content, so the work that it has saved would run again; add it with its earlier content${isDone ? ', or leave it out' : alone}`,
    );
  }
  if (isDone && jobWithRules(part).on_worker_loss === 'ON_WORKER_LOSS_FAIL')
    throw new LtsError(
      'INVALID_ARGUMENT',
      'it is at-most-once and has succeeded, but would run again with other content; add it with its earlier content, or leave it out',
    );
  return isDone ? [`part ${name} has other content than in run ${parent}, so its work runs again`] : [];
}
