import { durablePrograms } from './durable-programs.ts';
import type { Programs } from '../../../harness/programs/program.ts';
import { runnerPrograms } from './runner-programs.ts';
import { workflowPrograms } from './workflow-programs.ts';

export const programs: Programs = { ...runnerPrograms, ...workflowPrograms, ...durablePrograms };
