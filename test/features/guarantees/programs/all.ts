import { durablePrograms } from './durable-programs.js';
import type { Programs } from '../../../harness/programs/program.js';
import { runnerPrograms } from './runner-programs.js';
import { workflowPrograms } from './workflow-programs.js';

export const programs: Programs = { ...runnerPrograms, ...workflowPrograms, ...durablePrograms };
