/** Removes from the texts of servers what only users of the command need. */

const uuidPattern = / ?\(?\b[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}\b\)?/g;

/** Drops the clauses after the first one that quote a command or an option. */
export function withoutCommands(text: string): string {
  return text
    .split('; ')
    .filter((clause, at) => at === 0 || /^\(\d+\) /.test(clause) || !/(^|[\s"])(--[a-z]|lts [a-z])/.test(clause))
    .join('; ');
}

/** Reduces a cause to one line of words, without commands, ids and the syntax of JSON. */
export function inPlainWords(text: string): string {
  return withoutCommands(text.split('\n', 1).join())
    .replaceAll(uuidPattern, '')
    .replace(/\[?\{".*/, (json) =>
      json.replaceAll(/[{}[\]]/g, '').replaceAll(/"([:,])|(,)"|"/g, (_all, a = '', b = '') => (a || b) && `${a}${b} `),
    );
}
