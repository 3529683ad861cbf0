import {
  Metadata,
  type sendUnaryData,
  type ServerDuplexStream,
  type ServerUnaryCall,
  type StatusObject,
  type UntypedHandleCall,
} from '@grpc/grpc-js';
import { ownerKey, reasonKey } from '../errors/grpc-status.ts';
import { LtsError } from '../errors/lts-error.ts';
import type { Raw } from './contract.ts';
import type { SubmitStreamRequest__Output } from './generated/lts/v1/SubmitStreamRequest.ts';
import type { SubmitError } from './generated/lts/v1/SubmitError.ts';
import type { SubmitResult } from './generated/lts/v1/SubmitResult.ts';
import type { Handlers, IncomingCall } from './handlers.ts';
import type { ReceivedOf } from './methods.ts';
import { requireAccepted } from './submit-refusal.ts';

/** Maximum concurrent batches of a stream. Further ones wait in the connection. */
const maxConcurrentBatches = 64;

type Batch = Raw<SubmitStreamRequest__Output>;
type Frame = { number: number };
type Handle<Req> = (call: ServerUnaryCall<Req, object>, callback: sendUnaryData<object>) => void;
type Save = (request: ReceivedOf<'JobService/SaveJournals'>, call: IncomingCall) => Promise<object>;

/** Stores the jobs of a batch. `late`: they come from a FailStore. `noFailStore`: they must not go into one. */
type Submit = (
  jobs: readonly Buffer[],
  late: boolean,
  call: IncomingCall,
  noFailStore: boolean,
) => Promise<SubmitResult[]>;

/** The open submit and save streams of a server. Each batch is handled like a call of its own. */
export class SubmitStreams {
  /** Functions that end a stream once all its batches have replies. */
  readonly #open = new Set<() => void>();

  /** The handlers of all three ways to submit. */
  handlers(handlers: Handlers, submit: Submit): Record<string, UntypedHandleCall> {
    return {
      SubmitJob: handlers.unary(async ({ job }: Raw<ReceivedOf<'JobService/SubmitJob'>>, call) => ({
        result: requireAccepted((await submit([job], false, call, false))[0] ?? {}),
      })) as UntypedHandleCall,
      SubmitJobs: handlers.unary(async (request: Raw<ReceivedOf<'JobService/SubmitJobs'>>, call) => ({
        results: await submit(request.jobs, request.from_fail_store, call, request.no_fail_store),
      })) as UntypedHandleCall,
      SubmitStream: this.handler(handlers, submit),
    };
  }

  /** The handler of SubmitStream. */
  handler(handlers: Handlers, submit: Submit): UntypedHandleCall {
    const handle = handlers.unary<Batch, object>(
      async ({ number, jobs, from_fail_store: late, no_fail_store: noFailStore }, call) => {
        if (!Array.isArray(jobs) || !Number.isSafeInteger(number))
          throw new LtsError(
            'INVALID_ARGUMENT',
            'the batch is not an lts.v1.SubmitStreamRequest; generate the client from proto/lts/v1',
          );
        return { number, results: await submit(jobs, late, call, noFailStore) };
      },
    );
    return handlers.duplex<Batch, object>((call) => this.#serve(call, handle)) as UntypedHandleCall;
  }

  /** The handler of SaveStream. */
  saveHandler(handlers: Handlers, save: Save): UntypedHandleCall {
    type Saves = ReceivedOf<'JobService/SaveStream'>;
    const handle = handlers.unary<Saves, object>(async ({ number, ...request }, call) => ({
      ...(await save(request, call)),
      number,
    }));
    return handlers.duplex<Saves, object>((call) => this.#serve(call, handle)) as UntypedHandleCall;
  }

  /** Ends all streams once their batches have replies. Clients open new ones elsewhere. */
  endAll(): void {
    for (const end of this.#open) end();
  }

  #serve<Req extends Frame>(call: ServerDuplexStream<Req, object>, handle: Handle<Req>): void {
    let unanswered = 0;
    let isEnding = false;
    let isPaused = false;
    // A client that reads no replies must not fill the memory with them.
    const regulate = (): void => {
      if (isPaused === (unanswered >= maxConcurrentBatches || call.writableLength >= maxConcurrentBatches)) return;
      isPaused = !isPaused;
      if (isPaused) call.pause();
      else call.resume();
    };
    call.on('drain', regulate);
    const end = (): void => {
      isEnding = true;
      if (unanswered > 0) return;
      this.#open.delete(end);
      call.end();
    };
    this.#open.add(end);
    // Sends the headers at the first batch, so that an error without headers tells the client that no batch was read.
    // Earlier headers would keep a proxy from answering an oversized first batch with 413.
    call.once('data', () => call.sendMetadata(new Metadata()));
    call.on('data', (batch: Req) => {
      unanswered++;
      regulate();
      const single = {
        request: batch,
        metadata: call.metadata,
        getPath: () => call.getPath(),
        getPeer: () => call.getPeer(),
        getDeadline: () => call.getDeadline(),
        get cancelled(): boolean {
          return call.cancelled;
        },
      };
      handle(single as unknown as ServerUnaryCall<Req, object>, (error, reply) => {
        unanswered--;
        // If the reply cannot be sent any more, the client sees an unknown outcome.
        if (!call.cancelled)
          call.write(error ? { number: batch.number, error: toSubmitError(error) } : (reply as object));
        regulate();
        if (isEnding) end();
      });
    });
    call.on('end', end);
    call.on('cancelled', () => this.#open.delete(end));
    call.on('error', () => this.#open.delete(end));
  }
}

function toSubmitError({ code = 0, details = '', metadata }: Partial<StatusObject>): SubmitError {
  const text = (key: string): string => metadata?.get(key)[0]?.toString() ?? '';
  return { code, message: details, reason: text(reasonKey), owner: text(ownerKey) };
}
