import { sampleRunners } from '../../../services/standalone/sample-runners.js';
import type { Runners } from '../../../services/task-tracker/index.js';
import { runners as witnessRunners } from '../../harness/cluster/witness-runners.js';

/** Runners that record each start and end in a file, and the samples for the jobs of `--keep`. */
export const runners: Runners = Object.assign({}, witnessRunners, sampleRunners);
