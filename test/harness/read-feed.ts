import type { FeedItem, JobClient, RunName } from '../../services/job-client/index.ts';

/** Returns an item as a short text, such as `begin 1 llm`, `llm: "a"` or `end SUCCEEDED`. */
export function textOf(item: FeedItem): string {
  if (item.kind === 'end') return `end ${item.state}`;
  if (item.kind === 'begin') return `begin ${item.attempt} ${item.step}`.trim();
  return `${item.step && `${item.step}: `}${JSON.stringify(item.value)}`;
}

/** Follows a feed to its end, and returns the texts of its items. */
export async function feedOf(client: JobClient, run: RunName, after?: string): Promise<string[]> {
  return (await Array.fromAsync(client.followFeed(run, { after }))).map(textOf);
}
