import { DoNotRetry } from '../run/outcome.ts';
import { findProgram } from './script-command.ts';
import type { HostUser } from './script-user.ts';

/** A process to start. */
export interface Launch {
  /** Absolute path of the program. */
  file: string;
  args: string[];
  environment: Record<string, string>;
  /** Working folder. */
  folder: string;
}

/**
 * Wraps a launch so that it runs as `user`:
 *
 *   setpriv (root: sets user and groups) → env (the user: sets working folder and variables) → the program
 *
 * Nothing of the job may act while the process is root: its PATH would choose the program, its LD_PRELOAD would load code,
 * and root enters folders that the user cannot. The settings therefore travel in variables without meaning, which `env -S`
 * expands in its own memory. They are never arguments, which every user of the host can read.
 *
 * @param searchPath PATH of the worker
 */
export function asUser(launch: Launch, { name, ids }: HostUser, searchPath: string): Launch {
  if (ids === undefined) return launch;
  const installed = (program: string): string => {
    const file = findProgram(program, searchPath);
    if (file === undefined) throw new DoNotRetry(`this worker needs ${program} to run scripts as ${name}`);
    return file;
  };
  const setpriv = installed('setpriv');
  const assignments = Object.entries(launch.environment).map(([variable, value]) => `${variable}=${value}`);
  const words = ['-i', '-C', launch.folder, '--', ...assignments];
  return {
    file: setpriv,
    args: [
      `--reuid=${ids.uid}`,
      `--regid=${ids.gid}`,
      '--init-groups',
      '--inh-caps=-all',
      '--',
      installed('env'),
      '-S',
      words.map((_, index) => `\${LTS_WORD_${index}}`).join(' '),
      // env would take a path with = for a variable, and run the first argument. Without options, setpriv only runs it.
      ...(launch.file.includes('=') ? [setpriv, '--'] : []),
      launch.file,
      ...launch.args,
    ],
    environment: Object.fromEntries(words.map((word, index) => [`LTS_WORD_${index}`, word])),
    folder: '/',
  };
}
