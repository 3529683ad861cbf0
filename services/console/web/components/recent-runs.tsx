import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { formatExactly } from '../format.js';
import { runAddress } from '../state/address.js';
import { call } from '../state/call.js';
import { num, type Run } from '../state/calls.js';
import { t } from '../texts/texts.js';
import { Icon } from './icon.js';
import { stateIcons, stateOf } from './state.js';

const shown = 6;
/** Cache lifetime of the runs. */
const freshMs = 30_000;
const known = new Map<string, { at: number; runs: Run[] }>();
/** Queue that serializes the searches, so that a long list does not flood the cluster. */
let queue: Promise<unknown> = Promise.resolve();

async function load(group: string, task: string): Promise<Run[]> {
  const key = `${group} ${task}`;
  const recent = known.get(key);
  if (recent !== undefined && Date.now() - recent.at < freshMs) return recent.runs;
  const { instances = [] } = await call('AdminService/ListInstances', {
    node_group: group,
    task_id: task,
    page_size: shown,
  });
  known.set(key, { at: Date.now(), runs: instances });
  return instances;
}

/** The last runs of a task as a strip, the newest on the right. Loaded when it comes into view. */
export function RecentRuns({ group, task }: { group: string; task: string }): JSX.Element {
  const element = useRef<HTMLSpanElement>(null);
  const [runs, setRuns] = useState<readonly Run[]>(known.get(`${group} ${task}`)?.runs ?? []);
  useEffect(() => {
    let isLeft = false;
    const observer = new IntersectionObserver(([entry]) => {
      if (entry?.isIntersecting !== true) return;
      observer.disconnect();
      queue = queue.then(async () => {
        if (!isLeft) setRuns(await load(group, task).catch(() => []));
      });
    });
    if (element.current !== null) observer.observe(element.current);
    return () => {
      isLeft = true;
      observer.disconnect();
    };
  }, [group, task]);
  return (
    <span ref={element} class="strip">
      {runs.toReversed().map((run) => {
        const state = stateOf(run);
        const text = `${t.states[state]} ${formatExactly(num(run.ended_at) || num(run.due_at))}`;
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
