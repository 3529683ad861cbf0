import type { ServerDuplexStream, UntypedHandleCall } from '@grpc/grpc-js';
import { unaryHandlers } from '../../../shared/grpc/unary-handlers.ts';
import { ackFeedback } from '../core/feedback/ack-feedback.ts';
import { type PollDeps, PolledFeedback } from '../core/feedback/polled-feedback.ts';
import { requireGroup } from '../../../shared/access/group-guard.ts';
import { LtsError } from '../../../shared/errors/lts-error.ts';
import { requireReadable } from '../../../shared/grpc/contract.ts';
import type { FeedbackHello__Output } from '../../../shared/grpc/generated/lts/v1/FeedbackHello.ts';
import type { WatchFeedbackRequest__Output } from '../../../shared/grpc/generated/lts/v1/WatchFeedbackRequest.ts';
import type { WatchFeedbackResponse } from '../../../shared/grpc/generated/lts/v1/WatchFeedbackResponse.ts';
import { failStream, type Handlers } from '../../../shared/grpc/handlers.ts';
import { helloTimeoutMs } from '../../../shared/grpc/options.ts';
import { StreamWriter } from '../../../shared/grpc/stream-writer.ts';
import { groupForm } from '../../../shared/job/job-names.ts';
import type { Logger } from '../../../shared/log/logger.ts';
import type { Clock } from '../../../shared/time/clock.ts';
import type { ClientMasters } from '../core/feedback/client-masters.ts';
import type { FeedbackDelivery } from '../core/feedback/feedback-delivery.ts';
import { toJobResult } from '../core/reads/instance-views.ts';
import type { Receiver } from '../core/feedback/receiver.ts';
import type { Ownership } from '../core/ownership/ownership.ts';
import { fitText, textLimit } from '../core/reads/fit-texts.ts';
import type { WithStatus } from '../store/status-store.ts';

export interface FeedbackDeps {
  store: WithStatus<'listFeedback'>;
  delivery: FeedbackDelivery;
  clientMasters: ClientMasters;
  ownership: Ownership;
  clock: Clock;
  log: Logger;
}

type FeedbackCall = ServerDuplexStream<WatchFeedbackRequest__Output, WatchFeedbackResponse>;

const defaultInFlight = 100;
const maxShown = 100;
const maxInFlight = 10_000;

/** Serves FeedbackService, with one receiver per stream. */
export function feedbackService(handlers: Handlers, deps: FeedbackDeps): Record<string, UntypedHandleCall> {
  return {
    WatchFeedback: handlers.duplex<WatchFeedbackRequest__Output, WatchFeedbackResponse>((call: FeedbackCall) =>
      openReceiver(call, deps),
    ) as unknown as UntypedHandleCall,
  };
}

/** Serves the receivers without a stream. */
export function feedbackCalls(handlers: Handlers, deps: PollDeps): Record<string, UntypedHandleCall> {
  const polled = new PolledFeedback(deps);
  return unaryHandlers<'FeedbackService'>(handlers, {
    AckFeedback: (request) => ackFeedback(deps, request),
    TakeFeedback: (request) => polled.take(request).then((row) => (row ? { result: toJobResult(row) } : {})),
  });
}

function openReceiver(call: FeedbackCall, deps: FeedbackDeps): void {
  const { delivery, clientMasters: masters, ownership, clock, log } = deps;
  let lastFrame: WatchFeedbackRequest__Output | undefined;
  let receiver: Receiver | undefined;
  let ended = false;
  const writer = new StreamWriter<WatchFeedbackResponse>(call, { onStall: (error) => end(error), clock });
  writer.onDrain(() => receiver && delivery.drained(receiver));
  const helloTimer = clock.after(
    helloTimeoutMs,
    () => end(new LtsError('BAD_FRAME', `no hello came within ${helloTimeoutMs} ms`)),
    { unref: true },
  );
  const close = (): void => {
    helloTimer.cancel();
    writer.close();
    if (receiver !== undefined) {
      delivery.remove(receiver);
      masters.lost(receiver.submitNodeGroup, receiver);
    }
    receiver = undefined;
  };
  const end = (error?: LtsError): void => {
    if (ended) return;
    ended = true;
    close();
    // The end of the stream confirms to the receiver that its acks are stored.
    if (error === undefined) delivery.whenSettled(() => finish(call, lastFrame?.hello, deps));
    else failStream(call as never, error, log);
  };
  call.on('data', (frame: WatchFeedbackRequest__Output) => {
    if (ended) return;
    lastFrame = frame;
    try {
      requireReadable(frame);
      if (frame.frame === 'hello' && frame.hello && receiver === undefined) {
        ownership.requireAccepting();
        requireGroup(call, frame.hello.submit_node_group);
        receiver = toReceiver(frame.hello, call.getPeer(), writer, end, clock);
        helloTimer.cancel();
        writer.write({ results: [] });
        delivery.add(receiver);
        masters.joined(receiver.submitNodeGroup, receiver, frame.hello.master_token);
      } else if (frame.frame === 'ack' && frame.ack && receiver !== undefined) {
        const failures = frame.ack.failures.map(({ feedback_id, message }) => ({ id: feedback_id, message }));
        delivery.settle(receiver, frame.ack.feedback_ids, failures);
      } else if (frame.frame === 'alive' && frame.alive && receiver !== undefined) {
        receiver.clientTime = frame.alive.monotonic;
        masters.claims(receiver.submitNodeGroup, receiver, frame.alive.master_token);
      } else
        throw new LtsError('BAD_FRAME', `unexpected frame ${frame.frame ?? '(empty)'}; send hello once, then only ack`);
    } catch (error) {
      end(error as LtsError);
    }
  });
  call.on('end', () => end());
  for (const event of ['cancelled', 'error', 'close']) call.on(event, close);
}

/** Ends a stream. A caller whose only frame was a plain hello first sees the results that wait. */
function finish(
  call: FeedbackCall,
  hello: FeedbackHello__Output | null | undefined,
  { store, log }: FeedbackDeps,
): void {
  if (!hello || hello.monotonic > 0) return void call.end();
  store.status.listFeedback(hello.submit_node_group, false, maxShown).then(
    (rows) => {
      const max = textLimit(rows.length);
      if (rows.length > 0)
        call.write({ waiting: rows.map((row) => toJobResult({ ...row, message: fitText(row.message, max) })) });
      call.end();
    },
    (error: unknown) => failStream(call as never, error, log),
  );
}

function toReceiver(
  hello: FeedbackHello__Output,
  address: string,
  writer: StreamWriter<WatchFeedbackResponse>,
  end: (error: LtsError) => void,
  clock: Clock,
): Receiver {
  const { submit_node_group, client_id, max_in_flight } = hello;
  if (!groupForm.test(submit_node_group))
    throw new LtsError(
      'BAD_FRAME',
      `hello.submit_node_group is ${JSON.stringify(submit_node_group.slice(0, 80))}; use 1 to 64 of A-Z a-z 0-9 . _ : -`,
    );
  if (max_in_flight < 0 || max_in_flight > maxInFlight)
    throw new LtsError(
      'BAD_FRAME',
      `hello.max_in_flight is ${max_in_flight}; use 1 to ${maxInFlight}, or 0 for ${defaultInFlight}`,
    );
  return {
    submitNodeGroup: submit_node_group,
    clientId: client_id.slice(0, 128),
    address,
    since: clock.now(),
    maxInFlight: max_in_flight === 0 ? defaultInFlight : max_in_flight,
    clientTime: hello.monotonic,
    inFlight: new Set(),
    ready: () => writer.ready,
    master: (master) => {
      if (writer.ready) writer.write({ results: [], master });
    },
    send: (rows) => writer.write({ results: rows.map(toJobResult) }),
    end,
  };
}
