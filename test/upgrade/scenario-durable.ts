import { eventually } from '../kit/eventually.ts';
import { effects, startRecordingWorker } from './scenario-state.ts';
import type { Printed, Services } from './services.ts';

export async function startDurableTracker(services: Services): Promise<void> {
  await services.startTracker('--retention 36500d --lost-after 10m');
  await eventually(() => services.run('job list'), { everyMs: 200, what: 'the tracker owns its groups' });
}

/** Leaves journals of durable runs that wait, have failed or are at work, and two runs with a replay mark. */
export async function playDurable(services: Services): Promise<Printed> {
  await startDurableTracker(services);
  startRecordingWorker(services, 'durable-runners.js');
  const marked = { type: 'marked', max_retry_times: 1, retry_policy: { delay: 1 } };
  await services.submit([
    { task_id: 'saga', type: 'saga' },
    { task_id: 'failed', type: 'ship' },
    { task_id: 'cut', type: 'ship' },
    { task_id: 'phases', type: 'phases' },
    { task_id: 'replays', ...marked },
    { task_id: 'skips', ...marked },
  ]);
  await services.run('job signal --group work --task-id saga paid --value receipt-4711');
  const counts = { 'saga pack': 1, 'cut ship': 1, 'phases bill': 1, 'replays read': 2, 'skips read': 2 };
  for (const [effect, count] of Object.entries(counts))
    await eventually(() => effects(services, effect).length === count, { what: effect });
  await services.until('all runs rest', (count) => count('saga', 'WAITING') + count('failed', 'FAILED') === 2);
  return services.printAll(['job get --group work --task-id failed']);
}
