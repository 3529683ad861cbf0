/** Second names of commands, which are the words of the manual. */
export const aliases: ReadonlyMap<string, string> = new Map([
  ['worker', 'task-tracker'],
  ['gateway', 'job-client'],
  ['group', 'queue'],
]);

export function commandNamed(word: string): string {
  return aliases.get(word) ?? word;
}
