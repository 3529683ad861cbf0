/* Reads the states of a batch's parts, to find its end and its room for further parts. */
import { liveStates } from '../../../../../shared/job/run-states.ts';
import type { InstanceState } from '../../../store/instance-state.ts';
import type { WithStatus } from '../../../store/status-store.ts';
import type { GroupQueue } from '../../queue/owned-groups.ts';
import { loadPlaces } from '../../queue/part-pages.ts';
import type { Batch, Member } from './batch-index.ts';

interface OpenPartDeps {
  store: WithStatus<'findStates' | 'listByIds'>;
}

/** A batch with its limit, and the names under which its parts have their places. */
export interface BatchWindow {
  group: GroupQueue;
  batch: Batch;
  maxParallel: number;
  parent: string;
  origin: string;
}

const maxStatesAtOnce = 1_000;
/** Number of idle parts that one call reads again once there are too many, since some may have ended. */
const idleAtOnce = 100;

/**
 * Returns how many further parts the worker may give. Parts that have begun or could begin take room. Those that wait for
 * their time, their key or a paused type take none, and wait for a place when their turn comes.
 *
 * @param maxIdle number of such parts from which there is no room
 */
export async function roomIn(deps: OpenPartDeps, window: BatchWindow, maxIdle = Infinity): Promise<number> {
  const { group, batch, maxParallel } = window;
  await loadPlaces(deps.store, group, window.parent);
  if (batch.idle.size >= maxIdle && batch.counted.size <= maxParallel)
    for (const member of nextOf(batch.idle.values(), idleAtOnce)) move(member, batch.idle, batch.counted);
  const taking = new Set<string>();
  for await (const page of livePages(deps, window, batch.counted, maxParallel)) {
    const begun = group.places.begun(window);
    for (const [member, state] of page) {
      const cannotBegin = state === 'WAITING' || group.types.isPaused(member.type);
      if (member.waitsForPlace && cannotBegin && !begun.has(member.id)) move(member, batch.counted, batch.idle);
      else taking.add(member.id);
    }
    if (taking.size >= maxParallel) return 0;
  }
  return batch.idle.size >= maxIdle ? 0 : Math.max(maxParallel - taking.union(group.places.begun(window)).size, 0);
}

/** Reads the open parts from the oldest on, until it has found a live one. */
export async function readUntilLive(deps: OpenPartDeps, window: BatchWindow): Promise<void> {
  for await (const page of livePages(deps, window, window.batch.open, 1)) if (page.size > 0) return;
}

/** Reads members in growing pages, and yields the live ones with their states. It closes those that have ended. */
async function* livePages(
  { store }: OpenPartDeps,
  { batch }: BatchWindow,
  members: ReadonlySet<Member>,
  firstSize: number,
): AsyncIterable<Map<Member, InstanceState | undefined>> {
  const unread = members.values();
  for (let size = Math.max(firstSize, 10); ; size = Math.min(size * 4, maxStatesAtOnce)) {
    const page = nextOf(unread, size);
    if (page.length === 0) return;
    const found = await store.status.findStates(page.map(({ id }) => id));
    const states = new Map(found.map(({ id, state }) => [id, state]));
    const live = new Map<Member, InstanceState | undefined>();
    for (const member of page) {
      const state = states.get(member.id);
      if (state === undefined || liveStates.some((each) => each === state)) live.set(member, state);
      else {
        for (const set of [batch.open, batch.counted, batch.idle]) set.delete(member);
        if (state !== 'SUCCEEDED') batch.failed++;
      }
    }
    yield live;
  }
}

function move(member: Member, from: Set<Member>, to: Set<Member>): void {
  from.delete(member);
  to.add(member);
}

/** Returns the next items of an iterator, and leaves it open. */
export function nextOf<T>(items: Iterator<T>, count: number): T[] {
  const taken: T[] = [];
  while (taken.length < count) {
    const next = items.next();
    if (next.done) break;
    taken.push(next.value);
  }
  return taken;
}
