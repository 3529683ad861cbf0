import { durable, type DurableContext, type StepContext } from '../../../services/task-tracker/index.ts';
import { type Scene, scene } from '../../harness/played/scene.ts';

export const task = { task_id: 't', node_group: 'g' };
export const job = { ...task, type: 'saga' };

/** Runs a step whose effect is its name, unless it is broken. */
export type Call = (name: string) => Promise<string>;

interface Saga extends Scene {
  keys: string[];
  /** Moves the time, and returns the state and the message of the newest run. */
  after: (time: '1s' | '1h' | '30d') => Promise<string>;
  retry: (more?: { force?: boolean; from_steps?: string[] }) => Promise<unknown>;
}

export async function saga(
  body: (context: DurableContext, call: Call, effects: string[]) => unknown,
  ...broken: string[]
): Promise<Saga> {
  const keys: string[] = [];
  const workOf =
    (name: string) =>
    ({ key }: StepContext): string => {
      keys.push(key);
      if (made.broken.has(name)) throw Object.assign(new TypeError(`${name} is down`), { code: 'E_DOWN' });
      made.effects.push(name);
      return name;
    };
  const made = await scene((effects) => ({
    saga: durable((context) => body(context, (name) => context.step(name, workOf(name)), effects)),
  }));
  const { lts } = made;
  for (const name of broken) made.broken.add(name);
  await lts.client.submit(job);
  const after: Saga['after'] = async (time) => {
    await lts.advance(time);
    const { state, message } = await lts.client.get(task);
    return `${state.replace('INSTANCE_STATE_', '')} ${message}`.trim();
  };
  const retry: Saga['retry'] = async (more) => {
    made.broken.clear();
    return lts.client.retry({
      node_group: 'g',
      instance_id: (await lts.client.get(task)).instance_id,
      only_failed: true,
      ...more,
    });
  };
  return { ...made, keys, after, retry };
}
