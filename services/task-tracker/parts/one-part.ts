/* `runPart`: a batch with one part, under the name of that part. */
import { shareClass } from '../../../shared/errors/share-class.ts';
import { resultReader, type WithResultReader } from '../../../shared/job/library/typed-job.ts';
import { DoNotRetry } from '../run/outcome.ts';
import type { JobPart, PartResult, RunnerContext } from '../run/runner.ts';
import { isGivenAsJob } from './job-part.ts';

/** Error of `runPart` for a part that has not succeeded. Unless it is caught, it fails the run without a retry. */
export class PartFailed extends DoNotRetry {
  /** Name of the part. */
  readonly part: string;
  /** Id of the part. */
  readonly instanceId: string;

  constructor({ name, instanceId, result }: PartResult) {
    super(`part ${name} failed: ${result}`);
    this.name = 'PartFailed';
    this.part = name;
    this.instanceId = instanceId;
  }
}
shareClass(PartFailed, 'PartFailed');

/** Returns the `runPart` of a context that has this `runParts`. */
export function partRunner(runParts: RunnerContext['runParts']): RunnerContext['runPart'] {
  return (async (part: JobPart): Promise<unknown> => {
    if (!isGivenAsJob(part)) throw new DoNotRetry('runPart takes one part, as type.part(name, payload) makes it');
    const [end, ...others] = await Array.fromAsync((await runParts(part.name, [part])).results());
    if (end === undefined || others.length > 0)
      throw new DoNotRetry(`part ${part.name} has the name of a batch; give it another name`);
    if (!end.succeeded) throw new PartFailed(end);
    const read = (part as WithResultReader)[resultReader];
    return read ? read({ state: 'SUCCEEDED', message: end.result }) : end.result;
  }) as RunnerContext['runPart'];
}
