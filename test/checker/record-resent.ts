import { record } from './history.ts';

const mark = '"event":"run.resent"';

/** Records which attempts were sent again, from the log of a tracker. */
export function recordResent(log: string, history: string): void {
  for (const line of log.split('\n')) {
    if (!line.includes(mark) || !line.endsWith('}')) continue;
    const { instanceId, attempt } = JSON.parse(line) as { instanceId: string; attempt: number };
    record(history, 'resent', { kind: 'resent', id: instanceId, attempt });
  }
}
