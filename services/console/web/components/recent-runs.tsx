import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { formatFullTime } from '../format.js';
import { runAddress } from '../state/address.js';
import { call } from '../state/call.js';
import { num, type Run } from '../state/calls.js';
import { t } from '../texts/texts.js';
import { Icon } from './icon.js';
import { stateIcons, stateOf } from './state.js';

const maxShownRuns = 6;
/** Cache lifetime of the runs. */
const cacheMs = 30_000;
const cache = new Map<string, { at: number; runs: Run[] }>();
/** Queue that serializes the searches, so that a long list does not flood the cluster. */
let queue: Promise<unknown> = Promise.resolve();

async function load(group: string, task: string): Promise<Run[]> {
  const key = `${group} ${task}`;
  const recent = cache.get(key);
  if (recent !== undefined && Date.now() - recent.at < cacheMs) return recent.runs;
  const { instances = [] } = await call('AdminService/ListInstances', {
    node_group: group,
    task_id: task,
    page_size: maxShownRuns,
  });
  cache.set(key, { at: Date.now(), runs: instances });
  return instances;
}

/** The last runs of a task as a strip, the newest on the right. Loaded when it comes into view. */
export function RecentRuns({ group, task }: { group: string; task: string }): JSX.Element {
  const element = useRef<HTMLSpanElement>(null);
  const [runs, setRuns] = useState<readonly Run[]>(cache.get(`${group} ${task}`)?.runs ?? []);
  useEffect(() => {
    let isUnmounted = false;
    const observer = new IntersectionObserver(([entry]) => {
      if (entry?.isIntersecting !== true) return;
      observer.disconnect();
      queue = queue.then(async () => {
        if (!isUnmounted) setRuns(await load(group, task).catch(() => []));
      });
    });
    if (element.current !== null) observer.observe(element.current);
    return () => {
      isUnmounted = true;
      observer.disconnect();
    };
  }, [group, task]);
  return (
    <span ref={element} class="strip">
      {runs.toReversed().map((run) => {
        const state = stateOf(run);
        const text = `${t.states[state]} ${formatFullTime(num(run.ended_at) || num(run.due_at))}`;
        return (
          <a
            key={run.instance_id}
            href={runAddress(run.instance_id ?? '')}
            title={text}
            aria-label={text}
            class={`state-${state.toLowerCase()}`}
          >
            <Icon name={stateIcons[state]} />
          </a>
        );
      })}
    </span>
  );
}
