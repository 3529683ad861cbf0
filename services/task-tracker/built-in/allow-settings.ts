import { list, target, text } from '../../../shared/config/kinds.ts';
import type { Allowed } from './allowed.ts';

/** Settings that allow jobs without user runners. Each list is empty by default, which allows nothing. */
export const allowSettings = {
  allowPrograms: {
    schema: list(text({ word: 'program' })),
    default: [],
    description:
      'Programs that scripts of jobs may run, with any arguments: names such as bash, or absolute paths. Whoever may submit jobs to the group can then run any code as the user of the worker.',
  },
  allowFolders: {
    schema: list(text({ word: 'folder', pattern: /^\//, form: 'an absolute path' })),
    default: [],
    description: 'Folders whose scripts and programs jobs may run, with any arguments.',
  },
  allowEndings: {
    schema: list(text({ word: 'ending', pattern: /^\.\w+$/, form: 'an ending such as .sh' })),
    default: [],
    description: 'Endings that files in --allow-folders must have, such as .sh,.py. Default: any.',
  },
  allowUsers: {
    schema: list(text({ word: 'user' })),
    default: [],
    description:
      'Users as whom scripts may run. Others than the user of the worker need a worker that runs as root. Default: only the user of the worker.',
  },
  allowTargets: {
    schema: list(target()),
    default: [],
    description:
      'Servers that jobs may call by HTTP and gRPC: hosts such as api.example.com, *.example.com or * for all, each with a port if you like. Private addresses are refused unless you name them, such as 10.1.0.0/16 or 127.0.0.1:8080.',
  },
  allowArchives: {
    schema: list(target()),
    default: [],
    description: 'Servers from which scripts may fetch the archive that they run in, written like --allow-targets.',
  },
} as const;

type AllowConfig = { readonly [K in keyof typeof allowSettings]: readonly string[] };

/** Extracts the allowlists from a worker's settings. */
export function allowedBy(config: AllowConfig): Allowed {
  const { allowPrograms, allowFolders, allowEndings, allowUsers, allowTargets } = config;
  return {
    programs: allowPrograms,
    folders: allowFolders,
    endings: allowEndings,
    users: allowUsers,
    targets: allowTargets,
    archives: config.allowArchives,
  };
}
