import type { ValuesOf } from '../../../../shared/config/settings.js';
import { StepLogs } from './step-logs.js';
import { LogReader } from './log-reader.js';
import { systemClock } from '../../../../shared/time/clock.js';
import type { ClientHandler } from '../../command.js';
import type { logsOptions } from './options.js';
import { counted } from '../../../../shared/text/counted.js';
import { hasEnded, instanceName, readInstance } from '../../runs/instances.js';

const followPollMs = 500;
const lateLinesMs = 200;

/** lts job logs: prints the log of a run, oldest line first. With -o json it prints JSON lines. */
export const showLogs: ClientHandler<ValuesOf<typeof logsOptions>> = async ({ args, options, target, output }) => {
  const name = instanceName(args[0], options);
  const instanceId = name.instance_id === '' ? (await readInstance(target, name)).instance_id : name.instance_id;
  const reader = new LogReader(instanceId, options.attempt ?? 0, target, output);
  if (options.last !== undefined) await reader.skipTo(options.last);
  const steps = new StepLogs(target, output, options.last);
  for (;;) {
    // Read the state before the lines, so that lines stored together with the end are not missed.
    const instance = await readInstance(target, { instance_id: instanceId, task_id: '', node_group: '' });
    // Under load, the last lines are stored after the end.
    if (options.follow && hasEnded(instance)) await systemClock.sleep(lateLinesMs);
    await reader.printNew();
    if (options.attempt === undefined) await steps.printNew(instance);
    if (!options.follow || hasEnded(instance)) {
      if ((options.attempt ?? 0) > instance.attempt)
        output.message(
          `there is no attempt ${options.attempt}: the job has had ${counted(instance.attempt, 'attempt')}`,
        );
      return 'ok';
    }
    await systemClock.sleep(followPollMs);
  }
};
