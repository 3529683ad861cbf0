/** Actions on many runs or schedules. The browser makes their calls, one step after the other, and reports the sums. */
import { errorText, LinkedError, type Progress } from '../components/dialog.tsx';
import type { Notice } from '../components/notice.tsx';
import { formatCount } from '../format.ts';
import { call, CallError, isTransient } from '../state/call.ts';
import type { Request, Run } from '../state/calls.ts';
import { keepingPage } from '../state/keep-page.ts';
import { t } from '../texts/texts.ts';

/** The effect of an action on one object: `stopping` is a run that is being cancelled, and `skipped` needed no change. */
export type Effect = 'changed' | 'stopping' | 'skipped' | { refusal: unknown };

/** The steps of an action, each with its effects. */
export type Steps = AsyncIterable<readonly Effect[]>;

/** Makes a step of each object. A refusal concerns only its object, whereas a fault ends the action. */
export async function* stepsOfEach<T>(objects: readonly T[], change: (object: T) => Promise<Effect>): Steps {
  const refused = (refusal: unknown): Effect => {
    if (refusal instanceof LinkedError || (refusal instanceof CallError && !isTransient(refusal.failure)))
      return { refusal };
    throw refusal;
  };
  for (const object of objects) yield [await change(object).catch(refused)];
}

type PagedChange = 'JobService/CancelJobs' | 'JobService/DismissFailures' | 'JobService/RunBackoffsNow';

/** Makes a call for each group, page by page, and yields the runs of each reply. */
export async function* pagesOf<M extends PagedChange>(
  method: M,
  groups: readonly string[],
  request: Request<M>,
): AsyncGenerator<Run[]> {
  for (const group of groups) {
    let token = '';
    do {
      const page = await call<PagedChange>(method, { ...request, node_group: group, page_token: token });
      yield page.instances ?? [];
      token = page.next_page_token ?? '';
    } while (token !== '');
  }
}

/** Returns the chosen groups, or all groups if none is chosen. */
export async function groupsFor(chosen: readonly string[]): Promise<readonly string[]> {
  if (chosen.length > 0) return chosen;
  const { queues = [] } = await call('AdminService/ListQueues', {});
  return queues.map(({ node_group: group }) => group ?? '');
}

/** Returns the runs of all those replies. No groups means all groups. */
export async function runsOfAllPages<M extends PagedChange>(
  method: M,
  groups: readonly string[],
  request: Request<M>,
): Promise<Run[]> {
  const runs: Run[] = [];
  for await (const page of pagesOf(method, await groupsFor(groups), request)) runs.push(...page);
  return runs;
}

/** Makes a step of each page of changed runs. */
export async function* stepsOfPages(pages: AsyncIterable<Run[]>): Steps {
  for await (const runs of pages)
    yield runs.map(({ state }) => (state === 'INSTANCE_STATE_CANCELLING' ? 'stopping' : 'changed'));
}

/**
 * Runs the steps until the user stops them. Rejects if the first one fails, or if the only object is refused.
 *
 * @param total number of the objects that the user has confirmed
 * @param done words the number of those that were changed
 */
export function runSteps(
  progress: Progress,
  total: number,
  steps: Steps,
  done: (count: number) => string,
): Promise<Notice> {
  return keepingPage(async () => {
    const effects: Effect[] = [];
    const left = (): number => Math.max(0, total - effects.length);
    progress.show(0, total);
    try {
      for await (const step of steps) {
        effects.push(...step);
        progress.show(effects.length, total);
        if (progress.isStopped() && left() > 0)
          return noticeOf(effects, done, t.longAction.stopped(formatCount(left())));
      }
    } catch (error) {
      if (effects.length === 0) throw error;
      return noticeOf(effects, done, t.longAction.failed(formatCount(left()), errorText(error)));
    }
    const [first] = effects;
    if (total === 1 && typeof first === 'object') throw first.refusal;
    // A filter no longer selects the objects that have changed since they were counted.
    return noticeOf(effects.concat(Array<Effect>(left()).fill('skipped')), done);
  });
}

/** @param earlyEnd why the action has not reached all objects */
function noticeOf(effects: readonly Effect[], done: (count: number) => string, earlyEnd = ''): Notice {
  const count = (name: Effect): number => effects.filter((effect) => effect === name).length;
  const [changed, stopping, skipped] = [count('changed'), count('stopping'), count('skipped')];
  const refused = effects.filter((effect) => typeof effect === 'object');
  const words = t.longAction;
  const sentences = [
    (changed > 0 || stopping === 0) && done(changed),
    stopping > 0 && words.stopping(formatCount(stopping)),
    skipped > 0 && words.skipped(formatCount(skipped)),
    earlyEnd,
    refused[0] && words.refused(formatCount(refused.length), errorText(refused[0].refusal)),
  ];
  return { text: sentences.filter(Boolean).join(' '), isBad: refused.length > 0 || earlyEnd !== '' };
}
