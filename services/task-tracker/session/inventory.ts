import type { WorkRequest } from '../../../shared/grpc/generated/lts/v1/WorkRequest.ts';
import type { Attempts } from './attempts.ts';

const maxAttemptsPerChunk = 1_000;

/**
 * Builds the Inventory frames that answer this question with all attempts of the worker. The last one carries the end
 * mark.
 */
export function inventoryFrames(attempts: Attempts, question: number, masterToken: number): WorkRequest[] {
  const held = Array.from(attempts.all, ({ instanceId, attempt, result, addedParts }) => ({
    instance_id: instanceId,
    attempt,
    finished: result !== undefined,
    ...(addedParts && { added_parts: true }),
  }));
  const frames: WorkRequest[] = [];
  for (let from = 0; from === 0 || from < held.length; from += maxAttemptsPerChunk) {
    const end = from + maxAttemptsPerChunk >= held.length;
    frames.push({
      inventory: {
        held: held.slice(from, from + maxAttemptsPerChunk),
        end,
        question,
        master_token: end ? masterToken : 0,
      },
    });
  }
  return frames;
}
