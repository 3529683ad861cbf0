/** The `#!` line of a script. */
export interface Shebang {
  /** Path of the interpreter, or its name if the line goes through `env`. */
  program: string;
  /** Arguments before the path of the script. */
  options: string[];
  /** Variables that the line sets through `env`. */
  environment: Record<string, string>;
  /** The reason why the line is not supported. */
  refusal?: string;
}

/**
 * Reads the first line of a script; undefined if it names no interpreter. Options are split at blanks, as macOS and
 * `env -S` do it. Of `env`, only quotes and variables are understood.
 */
export function readShebang(text: string): Shebang | undefined {
  const [, interpreter, rest = ''] = /^\ufeff?#![ \t]*(\S+)(.*)/.exec(text) ?? [];
  if (interpreter === undefined) return undefined;
  if (!/(^|\/)env$/.test(interpreter))
    return { program: interpreter, options: beforeComment(rest.match(/\S+/g) ?? []), environment: {} };
  const command = rest.trim().replace(/^(?:-S|--split-string=?)/, '');
  const quotedWords = beforeComment(command.match(/(?:[^\s'"]|'[^']*'|"[^"]*")+|['"]/g) ?? []);
  const words = quotedWords.map((word) => word.replaceAll(/'([^']*)'|"([^"]*)"/g, '$1$2'));
  const programAt = words.findIndex((word) => !word.includes('=') && !word.startsWith('-'));
  const [program = '', ...options] = programAt === -1 ? [] : words.slice(programAt);
  const settings = words.slice(0, programAt === -1 ? undefined : programAt);
  const unknown =
    settings.find((word) => word.startsWith('-')) ?? quotedWords.find((word) => /[\\$]|^['"]$/.test(word));
  const shebang = { program, options, environment: Object.fromEntries(settings.map(splitVariable)) };
  if (unknown === undefined && program !== '') return shebang;
  const fault = unknown === undefined ? 'names no program' : `gives ${unknown} to env`;
  return {
    ...shebang,
    refusal: `the #! line ${fault}; only variables, a program and its options can follow env or env -S`,
  };
}

/** Returns the words before a comment, which begins with # or with the -*- of an Emacs mode line. */
function beforeComment(words: string[]): string[] {
  const comment = words.findIndex((word) => /^(?:#|-\*-)/.test(word));
  return comment === -1 ? words : words.slice(0, comment);
}

function splitVariable(word: string): [name: string, value: string] {
  const [name = '', ...value] = word.split('=');
  return [name, value.join('=')];
}
