import { afterEach, expect, it } from 'vitest';
import { eventually } from '../../../test/kit/eventually.ts';
import { taskOf } from '../../../test/kit/fake-tracker-for-workers.ts';
import { loadSettings } from '../../../shared/config/load-settings.ts';
import { silentLogger } from '../../../shared/log/logger.ts';
import { cleanUp, fakeTracker, folder, startWorker } from '../../../test/kit/worker.ts';
import { startAgent } from '../app.ts';
import { agentSettings } from '../config.ts';
import { makeRunnerTable } from '../run/runner-table.ts';

afterEach(cleanUp);

const script = { program: 'sh', text: 'echo hello; while :; do sleep 1000; done' };

it('a worker announces scripts that its lists allow, logs them live and ends them after a cancel', async () => {
  const tracker = await fakeTracker();
  await startWorker(tracker, { mine: () => undefined }, { allow: { programs: ['sh'] } });
  expect(tracker.session.hello?.types).toEqual(['mine', 'lts.script', 'lts.workflow', 'lts.wait']);
  const task = taskOf({ type: 'lts.script', script });
  tracker.session.tasks([task]);
  await eventually(() => tracker.session.lines.length > 0);
  expect(tracker.session.lines).toMatchObject([{ text: 'hello', level: 'LOG_LEVEL_INFO' }]);
  tracker.session.send({ cancels: { attempts: [{ instance_id: task.instance_id ?? '', attempt: 1 }] } });
  await eventually(() => tracker.results.length === 1);
  expect(tracker.results).toMatchObject([{ outcome: 'ATTEMPT_OUTCOME_CANCELLED' }]);
});

it('a worker with one function for all types does not give it a script', () => {
  const mine = (): void => undefined;
  const run = (): void => undefined;
  expect(makeRunnerTable(mine, undefined).find('lts.script')).toBeUndefined();
  const table = makeRunnerTable(mine, undefined, { 'lts.script': run });
  expect([table.find('lts.script'), table.find('other'), table.find('')]).toEqual([run, mine, mine]);
});

it('an agent without lists runs workflows and waits, and nothing else', async () => {
  const tracker = await fakeTracker();
  const flags = { group: 'g', trackers: tracker.address, dataDir: folder() };
  const agent = await startAgent(loadSettings(agentSettings, { flags, env: {}, file: null }).values, {
    log: silentLogger,
  });
  expect(await eventually(() => tracker.session.hello?.types)).toEqual(['lts.workflow', 'lts.wait']);
  await agent.drain();
  expect(() => makeRunnerTable({}, undefined)).toThrow('there is no runner');
});
