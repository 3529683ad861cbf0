import { status, type StatusObject } from '@grpc/grpc-js';
import { FrameStream } from '../../../shared/grpc/frame-stream.ts';
import type { JobServiceClient } from '../../../shared/grpc/generated/lts/v1/JobService.ts';
import type { JournalSave } from '../../../shared/grpc/generated/lts/v1/JournalSave.ts';
import type { RequestOf, ResponseOf } from '../../../shared/grpc/methods.ts';
import { answerOf } from '../../../shared/grpc/unary-call.ts';
import type { Clock } from '../../../shared/time/clock.ts';

type Request = Required<RequestOf<'JobService/SaveJournals'>>;
type Response = ResponseOf<'JobService/SaveJournals'>;

const maxSaves = 1_000;
/** Each character may take three bytes. */
const maxLength = 1024 * 1024;

/** Joins the calls of SaveJournals of one turn into a frame. */
export class SaveFrames {
  readonly #client: JobServiceClient;
  readonly #clock: Clock;
  readonly #stream: FrameStream<Request, Response> | undefined;
  #next: { request: Request; length: number; response: Promise<Response> } | undefined;

  /** @param isInProcess whether the tracker is in this process, where a stream would gain nothing */
  constructor(client: JobServiceClient, clock: Clock, isInProcess: boolean) {
    [this.#client, this.#clock] = [client, clock];
    if (!isInProcess) this.#stream = new FrameStream(() => client.saveStream(), clock);
  }

  async send({ node_group, saves }: Request, length: number, deadline: number): Promise<Response> {
    let frame = this.#next;
    if (
      frame?.request.node_group !== node_group ||
      frame.request.saves.length >= maxSaves ||
      frame.length + length > maxLength
    ) {
      const request = { node_group, saves: [] as JournalSave[] };
      frame = this.#next = { request, length: 0, response: this.#sendSoon(request, deadline) };
    }
    frame.length += length;
    const end = frame.request.saves.push(...saves);
    return { answers: (await frame.response).answers.slice(end - saves.length, end) };
  }

  close(): void {
    this.#stream?.close();
  }

  async #sendSoon(request: Request, deadline: number): Promise<Response> {
    await new Promise<void>((resolve) => this.#clock.soon(resolve));
    if (this.#next?.request === request) this.#next = undefined;
    try {
      if (this.#stream) return await this.#stream.send(request, deadline - this.#clock.now());
    } catch (error) {
      // The worker's token may have all the streams that it can have.
      if ((error as StatusObject).code !== status.RESOURCE_EXHAUSTED) throw error;
    }
    return answerOf((answer) => this.#client.saveJournals(request, { deadline }, answer)) as Promise<Response>;
  }
}
