import { accessSync, closeSync, constants, existsSync, openSync, readSync, realpathSync, statSync } from 'node:fs';
import { basename, delimiter, dirname, extname, isAbsolute, join, sep } from 'node:path';
import type { Script__Output } from '../../../shared/grpc/generated/lts/v1/Script.ts';
import { readShebang, type Shebang } from '../../../shared/text/shebang.ts';
import { DoNotRetry } from '../run/outcome.ts';
import type { Allowed } from './allowed.ts';
import { RunFailed } from './run-failed.ts';

/** The command that runs a script. */
export interface ScriptCommand {
  /** Absolute path of the program. */
  file: string;
  /** Arguments before those of the job. */
  before: string[];
  /** Extension of the file that holds the text of a script. */
  ending: string;
  /** Variables that the `#!` line sets. */
  environment?: Record<string, string>;
  /** Warning for the log of the run. */
  warning?: string;
}

interface Interpreter {
  program: string;
  before: string[];
}

const powerShell = ['-NoProfile', '-NonInteractive', '-File'];

/** Interpreters of files that are not executable and have no `#!` line. */
const interpreters: Readonly<Record<string, Interpreter>> = {
  '.sh': { program: 'sh', before: [] },
  '.py': { program: 'python3', before: [] },
  '.js': { program: 'node', before: [] },
  '.mjs': { program: 'node', before: [] },
  '.cjs': { program: 'node', before: [] },
  '.php': { program: 'php', before: [] },
  '.ps1': { program: 'pwsh', before: powerShell },
};

/** Folders in which systems install programs. Which one has bash or python3 differs from host to host. */
const systemFolder = /^(?:\/usr|\/usr\/local|\/opt\/homebrew|\/opt\/local)?\/bin$/;

/**
 * Returns the bare name of a program in a system folder. Any other path, such as into a virtual environment, is
 * unchanged.
 */
const portableName = (program: string): string => (systemFolder.test(dirname(program)) ? basename(program) : program);

/**
 * Returns the file extension for a program. PowerShell accepts only .ps1, and Node.js derives the kind of file from it.
 */
function endingFor(program: string): string {
  if (isPowerShell(program)) return '.ps1';
  return program.startsWith('node') ? '.js' : '';
}

const isPowerShell = (program: string): boolean => /^(pwsh|powershell)/.test(program);

/**
 * Finds the program of a script and checks it against the lists of the worker. A program on the list may do anything. A
 * file of an allowed folder runs as it is, so nothing that comes with the job may change what it does.
 *
 * @param searchPath folders in which programs are found by their names
 */
export function commandOf(script: Script__Output, allowed: Allowed, searchPath: string): ScriptCommand {
  const { text, environment, folder } = script;
  const program = programOf(script, allowed, searchPath);
  const file = fileOf(program, searchPath);
  if (isListed(program, file, allowed, searchPath)) {
    if (file === undefined) throw new DoNotRetry(`program ${program} is not installed on this worker`);
    requireInterpreter(file);
    return text === '' ? { file, before: [], ending: '' } : textCommand(file, text);
  }
  if (!isAbsolute(program) || !isAllowedFile(program, allowed))
    throw new DoNotRetry(
      `this worker may not run ${program}; it has --allow-programs ${shown(allowed.programs)}, --allow-folders ${shown(allowed.folders)} and --allow-endings ${shown(allowed.endings)}`,
    );
  if (text !== '')
    throw new DoNotRetry(`script.text needs a program of --allow-programs, which has ${shown(allowed.programs)}`);
  if (script.archive_url)
    throw new DoNotRetry(`an archive needs a program of --allow-programs, which has ${shown(allowed.programs)}`);
  if (folder !== '' && !isInside(folder, allowed.folders))
    throw new DoNotRetry(
      `script.folder is ${folder}; for a file of --allow-folders, it must be one of these folders or lie in one`,
    );
  const forbiddenName = Object.keys(environment).find((name) => !/^JOB_\w+$/.test(name));
  if (forbiddenName !== undefined)
    throw new DoNotRetry(
      `script.environment has ${forbiddenName}; for a file of --allow-folders, names must begin with JOB_, because others can change what a program does`,
    );
  return fileCommand(realpathSync(program), searchPath);
}

/** Whether a list has the program that the script runs. For a file of an allowed folder that is the file, not its interpreter. */
export function runsOneOf(
  programs: readonly string[],
  script: Script__Output,
  allowed: Allowed,
  searchPath: string,
): boolean {
  const program = programOf(script, allowed, searchPath);
  return isListed(program, fileOf(program, searchPath), { ...allowed, programs }, searchPath);
}

const fileOf = (program: string, searchPath: string): string | undefined =>
  isAbsolute(program) ? program : findProgram(program, searchPath);

/**
 * Returns the program of the job. An unlisted path from the `#!` line is replaced by the listed program of the same
 * name.
 */
function programOf({ program, text }: Script__Output, allowed: Allowed, searchPath: string): string {
  if (readShebang(text)?.program !== program || isListed(program, program, allowed, searchPath)) return program;
  const name = portableName(program);
  return isListed(name, findProgram(name, searchPath), allowed, searchPath) ? name : program;
}

const shown = (list: readonly string[]): string => (list.length === 0 ? '(none)' : list.join(','));

/** Whether the list has the program, by its name or its path. /bin/sh and /usr/bin/sh can be the same. */
function isListed(program: string, file: string | undefined, { programs }: Allowed, searchPath: string): boolean {
  if (programs.includes(program)) return true;
  const place = file && withRealFolder(file);
  return (
    place !== undefined && programs.some((each) => withRealFolder(findProgram(each, searchPath) ?? each) === place)
  );
}

/**
 * Resolves the links in a file's folder. The last link stays, because one file can be many programs, depending on the
 * name of its link.
 */
function withRealFolder(file: string): string | undefined {
  const folder = isAbsolute(file) ? realPathOf(dirname(file)) : undefined;
  return folder && join(folder, basename(file));
}

function realPathOf(path: string): string | undefined {
  try {
    return realpathSync(path);
  } catch {
    return undefined;
  }
}

function isAllowedFile(path: string, { folders, endings }: Allowed): boolean {
  const real = realPathOf(path);
  if (real === undefined || !statSync(real).isFile()) return false;
  return (endings.length === 0 || endings.includes(extname(real))) && isInside(real, folders);
}

/** Whether a path is inside one of the folders. Links are resolved first, so that none leads out of it. */
function isInside(path: string, folders: readonly string[]): boolean {
  const real = realPathOf(path);
  if (real === undefined) return false;
  const within = (folder: string): string | undefined => realPathOf(folder)?.replace(/\/*$/, sep);
  return folders.some((folder) => `${real}${sep}`.startsWith(within(folder) ?? '\0'));
}

/**
 * Builds the command for a script text. The job names the program, since the allowlists check that. A `#!` line for the
 * same program adds its options.
 */
function textCommand(file: string, text: string): ScriptCommand {
  const name = basename(file);
  const command = { file, before: isPowerShell(name) ? powerShell : [], ending: endingFor(name) };
  const shebang = readShebang(text);
  if (shebang === undefined) return command;
  const warning = `the #! line names ${shebang.program}, but the program of the job is ${file}`;
  if (basename(shebang.program) !== name) return { ...command, warning: `${warning}; the line has no effect` };
  const isElsewhere = isAbsolute(shebang.program) && withRealFolder(shebang.program) !== withRealFolder(file);
  return { ...withShebang(command, shebang), ...(isElsewhere && { warning }) };
}

function withShebang(command: ScriptCommand, { options, environment, refusal }: Shebang): ScriptCommand {
  if (refusal !== undefined) throw new DoNotRetry(refusal);
  return { ...command, before: [...options, ...command.before], environment };
}

function fileCommand(file: string, searchPath: string): ScriptCommand {
  const byEnding = interpreters[extname(file)];
  if (byEnding === undefined || isExecutable(file)) {
    requireInterpreter(file);
    return { file, before: [], ending: '' };
  }
  const shebang = readShebang(headOf(file));
  const { program } = shebang ?? byEnding;
  const exact = isAbsolute(program) && isExecutable(program) ? program : findProgram(program, searchPath);
  const name = portableName(program);
  const found =
    exact ?? findProgram(name, searchPath) ?? (name === 'python' ? findProgram('python3', searchPath) : undefined);
  if (found === undefined) throw new DoNotRetry(`${program}, which runs ${file}, is not installed on this worker`);
  const warning = `the #! line names ${program}, but that is not installed, so ${found} runs the file`;
  const command = { file: found, before: [...byEnding.before, file], ending: '', ...(found !== exact && { warning }) };
  return shebang === undefined ? command : withShebang(command, shebang);
}

/** Throws if the interpreter is missing. The system would only say that the script does not exist. */
function requireInterpreter(file: string): void {
  const head = headOf(file);
  if (/^#![ \t]*(?:\S*\/env[ \t]+(?!-))?\S+\r\n/.test(head))
    throw new RunFailed(
      `${file} has the line ends of Windows, so its #! line names no program; convert it with dos2unix`,
    );
  const interpreter = /^#![ \t]*(\/\S+)/.exec(head)?.[1];
  if (interpreter !== undefined && !existsSync(interpreter))
    throw new RunFailed(`the #! line of ${file} names ${interpreter}, which is not installed on this worker`);
}

/** Reads the beginning of a file. Empty if it cannot be read. */
function headOf(file: string): string {
  let descriptor: number | undefined;
  try {
    descriptor = openSync(file, constants.O_RDONLY | constants.O_NONBLOCK);
    const bytes = Buffer.alloc(1_024);
    return bytes.toString('utf8', 0, readSync(descriptor, bytes));
  } catch {
    return '';
  } finally {
    if (descriptor !== undefined) closeSync(descriptor);
  }
}

/** Finds the executable of this name in the absolute folders of a PATH. */
export function findProgram(name: string, searchPath: string): string | undefined {
  if (name.includes('/') || name.includes(sep)) return undefined;
  const fileName = process.platform === 'win32' && !/\.exe$/i.test(name) ? `${name}.exe` : name;
  return searchPath
    .split(delimiter)
    .filter(isAbsolute)
    .map((folder) => join(folder, fileName))
    .find(isExecutable);
}

function isExecutable(file: string): boolean {
  try {
    accessSync(file, constants.X_OK);
    return statSync(file).isFile();
  } catch {
    return false;
  }
}
