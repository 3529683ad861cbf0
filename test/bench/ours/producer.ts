import type * as Library from '../../../services/job-client/index.ts';
import { packageRoot } from '../../../shared/package-root.ts';
import { type BenchJob, serveProducer } from '../frame/producer.ts';
import { limitKeyOf, type LtsSettings, nodeGroupOf } from './settings.ts';

/** Only this outcome means that the job is durable in the store of the scheduler. */
const accepted = 'SUBMIT_OUTCOME_ACCEPTED';

serveProducer(
  async ({ trackers, root = packageRoot, groups, access }: LtsSettings, { application, keys }, received) => {
    const { JobClient } = (await import(`${root}/dist/services/job-client/index.js`)) as typeof Library;
    // Has no FailStore, so a job that the tracker refuses makes the benchmark fail. The queue to it may be long.
    const client = new JobClient({ trackers, submitTimeout: 60_000, nodeGroup: 'shop', ...(access && { access }) });
    if (keys?.maxRunning !== undefined)
      await client.limits.setGroup({ node_group: nodeGroupOf(0, 1), key_max_running: keys.maxRunning });
    const getsResults = application !== undefined;
    const hasFeedback = getsResults && !application.isAwaited;
    if (hasFeedback) client.onResult(({ task_id: task }) => received(Number(task)));
    return {
      getsResults,
      async submit(jobs) {
        const [first, ...others] = jobs.map((job) => toJob(job, groups, keys?.count, hasFeedback));
        if (first === undefined) return;
        if (application?.isAwaited) return received(Number((await client.run(first)).job?.task_id));
        const results =
          others.length === 0 ? [await client.submit(first)] : await client.submitMany([first, ...others]);
        const refused = results.find(({ outcome }) => outcome !== accepted);
        if (refused !== undefined)
          throw new Error(
            `a job was not accepted: ${refused.outcome} ${refused.reason ?? ''} ${refused.message ?? ''}`,
          );
      },
      close: () => client.close(),
    };
  },
);

const toJob = ({ number, payload }: BenchJob, groups: number, keys: number | undefined, needsResult: boolean) => ({
  task_id: String(number),
  node_group: nodeGroupOf(number, groups),
  payload,
  ...(keys !== undefined && { limit_key: limitKeyOf(number, keys) }),
  ...(needsResult && { need_feedback: true }),
});
