/** Formats a count with its singular or plural: "1 job runs", "2 jobs run". */
export function counted(count: number, one: string, many = `${one}s`): string {
  return `${count} ${count === 1 ? one : many}`;
}
