import { sampleRunners } from '../../../services/standalone/sample-runners.ts';
import type { Runners } from '../../../services/task-tracker/index.ts';
import { runners as witnessRunners } from '../../harness/cluster/witness-runners.ts';

/** Runners that record each start and end in a file, and the samples for the jobs of `--keep`. */
export const runners: Runners = Object.assign({}, witnessRunners, sampleRunners);
