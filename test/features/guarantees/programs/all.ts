import { durablePrograms } from './durable-programs.js';
import type { Programs } from '../../../harness/programs/program.js';
import { runnerPrograms } from './runner-programs.js';
import { workflowPrograms } from './workflow-programs.js';

/** The programs that use only what 0.22.0 has. */
export const olderPrograms: Programs = { ...runnerPrograms, ...workflowPrograms };

export const programs: Programs = { ...olderPrograms, ...durablePrograms };
