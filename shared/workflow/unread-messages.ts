import type { RunMessage__Output } from '../grpc/generated/lts/v1/RunMessage.ts';
import type { RequestOf, ResponseOf } from '../grpc/methods.ts';

type List = (request: RequestOf<'JobService/ListMessages'>) => Promise<ResponseOf<'JobService/ListMessages'>>;

/** Reads all messages that a run has not received, oldest first. */
export async function unreadMessages(list: List, runId: string): Promise<RunMessage__Output[]> {
  const messages: RunMessage__Output[] = [];
  let token = '';
  do {
    const page = await list({ instance_id: runId, page_size: 1_000, page_token: token });
    messages.push(...page.messages);
    token = page.next_page_token;
  } while (token !== '');
  return messages;
}
