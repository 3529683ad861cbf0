/** One command of a line for the shell. */
export interface ShellCommand {
  words: string[];
  /** Standard input: the text of an `echo` in front of a pipe. */
  input: string;
  /** The file behind a `>`, which gets the standard output. */
  outputFile?: string | undefined;
}

/** Matches quoted and plain words, `||`, `|`, and comments. */
const token = /#.*|\|\|?|(?:'[^']*'|"[^"]*"|[^\s'"|])+/g;
const unquoted = (word: string): string => word.replaceAll(/'([^']*)'|"([^"]*)"/g, '$1$2');

/**
 * Reads the commands of an example, as far as the documentation uses the shell. Each line has the commands between
 * `||`, of which each runs when the one before it has failed.
 */
export function readCommands(text: string): ShellCommand[][] {
  return text
    .split('\n')
    .map((line) => (line.match(token) ?? []).filter((word) => !word.startsWith('#')))
    .filter((words) => words.length > 0)
    .map((words) => split(words, '||').map(toCommand));
}

function split(words: readonly string[], by: string): string[][] {
  const parts: string[][] = [[]];
  for (const word of words) {
    if (word === by) parts.push([]);
    else parts.at(-1)?.push(word);
  }
  return parts;
}

function toCommand(words: readonly string[]): ShellCommand {
  if (words.at(-2) === '>') return { ...toCommand(words.slice(0, -2)), outputFile: words.at(-1) };
  const [first = [], second, ...others] = split(words, '|').map((part) => part.map(unquoted));
  if (second === undefined) return { words: first, input: '' };
  if (first[0] !== 'echo' || others.length > 0) throw new Error(`only echo may stand before a bar: ${words.join(' ')}`);
  return { words: second, input: `${first.slice(1).join(' ')}\n` };
}
