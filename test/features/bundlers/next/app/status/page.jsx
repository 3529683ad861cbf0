import { JobFailed, LtsError } from 'light-task-scheduler/client';
import { jobs } from '../../lib/jobs.js';

export const dynamic = 'force-dynamic';

/** Catches errors of the client that a route has made, with another bundled copy of the library. */
export default async function Status() {
  const [failed, invalid] = await Promise.allSettled([
    jobs().run({ task_id: 'fail', node_group: 'web', type: 'fail' }),
    jobs().submit({}),
  ]);
  return <p>{`JobFailed ${failed.reason instanceof JobFailed}, LtsError ${invalid.reason instanceof LtsError}`}</p>;
}
