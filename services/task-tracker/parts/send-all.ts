import { InvalidName } from '../../../shared/job/names/name-rule.ts';
import type { OwnerCalls } from './owner-calls.ts';
import type { PartsOwner } from './parts-owner.ts';
import { type Part, sendParts } from './send-parts.ts';

/** Limits of one call. Other jobs of the group wait for its commit. */
const maxBatchParts = 125;
const maxBatchBytes = 2 * 1024 * 1024;
/**
 * Batching window: the first part after this time is sent at once, so that a slow source does not wait for a full
 * batch.
 */
const batchWindowMs = 200;
/** Maximum concurrent calls. The tracker checks one while it stores the other. */
const maxCallsInFlight = 2;

/** Sends the parts of a source in several calls, while it yields more. Returns their number. */
export async function sendAll<T>(
  calls: OwnerCalls,
  owner: PartsOwner,
  parts: Iterable<T> | AsyncIterable<T>,
  partOf: (part: T) => Part,
  onStored: (name: string, id: string) => void,
  onJoined?: (id: string) => void,
): Promise<number> {
  const { signal } = owner;
  const { clock } = calls;
  const sending: Promise<void>[] = [];
  let batch: Part[] = [];
  let bytes = 0;
  let sentAt = clock.monotonic();
  const send = async (): Promise<void> => {
    if (sending.length === maxCallsInFlight) await sending.shift();
    const sent = batch;
    [batch, bytes, sentAt] = [[], 0, clock.monotonic()];
    const call = sendParts(calls, signal, sent, (text) => owner.warn(text), onJoined).then((stored) =>
      stored.forEach((id, i) => onStored(sent[i]?.name ?? '', id)),
    );
    // The call may reject before it is awaited.
    call.catch(() => undefined);
    sending.push(call);
  };
  const sendRest = async (): Promise<void> => {
    if (batch.length > 0) await send();
    await Promise.all(sending);
  };
  let count = 0;
  for await (const part of parts) {
    signal.throwIfAborted();
    let added: Part;
    try {
      added = partOf(part);
    } catch (error) {
      // A runner may catch this error, and must then find the same parts stored in each attempt.
      if (error instanceof InvalidName) await sendRest();
      throw error;
    }
    if (batch.length > 0 && bytes + added.bytes.length > maxBatchBytes) await send();
    batch.push(added);
    bytes += added.bytes.length;
    count++;
    if (batch.length === maxBatchParts || clock.monotonic() - sentAt >= batchWindowMs) await send();
  }
  await sendRest();
  return count;
}
