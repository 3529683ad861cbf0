import {
  Client,
  credentials,
  type ClientDuplexStream,
  type Metadata,
  type MethodDefinition,
  type ServiceError,
} from '@grpc/grpc-js';
import { contract } from '../../../shared/grpc/contract.ts';
import { clientOptions } from '../../../shared/grpc/options.ts';
import { systemClock } from '../../../shared/time/clock.ts';

type AnyMethod = MethodDefinition<object, object>;

/** Every RPC of every service of the contract, by `Service/Method`. */
export const rpcs: ReadonlyMap<string, AnyMethod> = new Map(
  Object.entries(contract).flatMap(([name, value]) =>
    'service' in value
      ? Object.entries(value.service as unknown as Record<string, AnyMethod>).map(
          ([method, definition]) => [`${name}/${method}`, definition] as const,
        )
      : [],
  ),
);

/** Outcome of a call: its answer, or its status and reason. */
export type Told<Res> = { code: 0; answer: Res } | { code: number; reason: string | undefined; details: string };

/** Deadline of all calls. */
const patienceMs = 60_000;
const same = (bytes: Buffer): Buffer => bytes;

/** Calls any RPC of one address, with messages or with raw bytes. */
export class Caller {
  readonly #client: Client;

  constructor(address: string) {
    this.#client = new Client(address, credentials.createInsecure(), {
      ...clientOptions,
      'grpc.use_local_subchannel_pool': 1,
      'grpc.max_send_message_length': -1,
      // A server closes the connection of a test that computes for seconds. This repeats only calls that it has not read.
      'grpc.enable_retries': 1,
    });
  }

  close(): void {
    this.#client.close();
  }

  /** The answer of a unary call; rejects with its ServiceError. */
  async call<Res>(rpc: string, request: object): Promise<Res> {
    const method = methodOf(rpc);
    return this.#unary<Res>(
      rpc,
      method.requestSerialize(request),
      method.responseDeserialize as (bytes: Buffer) => Res,
    );
  }

  /** Makes a unary call with any message or bytes, and returns its outcome. Never rejects. */
  async tell<Res = object>(rpc: string, request: object | Buffer, metadata?: Metadata): Promise<Told<Res>> {
    const method = methodOf(rpc);
    const bytes = Buffer.isBuffer(request) ? request : method.requestSerialize(request);
    try {
      return {
        code: 0,
        answer: await this.#unary<Res>(rpc, bytes, method.responseDeserialize as (bytes: Buffer) => Res, metadata),
      };
    } catch (error) {
      return toldOf(error as ServiceError);
    }
  }

  /** Opens a bidirectional stream, which sends objects or raw bytes. */
  open<Res>(rpc: string): ClientDuplexStream<object | Buffer, Res> {
    const method = methodOf(rpc);
    const serialize = (frame: object | Buffer): Buffer =>
      Buffer.isBuffer(frame) ? frame : method.requestSerialize(frame);
    return this.#client.makeBidiStreamRequest(
      method.path,
      serialize,
      method.responseDeserialize as (bytes: Buffer) => Res,
    );
  }

  /** Makes a call with a streamed answer, and returns its first message or its status. */
  firstOf(rpc: string, bytes: Buffer): Promise<Told<object>> {
    const method = methodOf(rpc);
    const call = this.#client.makeServerStreamRequest(method.path, same, method.responseDeserialize, bytes, {
      deadline: systemClock.now() + patienceMs,
    });
    return new Promise((resolve) => {
      call.on('data', (answer: object) => {
        resolve({ code: 0, answer });
        call.cancel();
      });
      call.on('error', (error: ServiceError) => resolve(toldOf(error)));
    });
  }

  #unary<Res>(rpc: string, bytes: Buffer, deserialize: (bytes: Buffer) => Res, metadata?: Metadata): Promise<Res> {
    const options = { deadline: systemClock.now() + patienceMs };
    return new Promise((resolve, reject) => {
      const answer = (error: ServiceError | null, response?: Res): void =>
        error === null ? resolve(response as Res) : reject(error);
      if (metadata === undefined)
        this.#client.makeUnaryRequest(methodOf(rpc).path, same, deserialize, bytes, options, answer);
      else this.#client.makeUnaryRequest(methodOf(rpc).path, same, deserialize, bytes, metadata, options, answer);
    });
  }
}

/** Status and reason of a failed call. */
export function toldOf(error: ServiceError): { code: number; reason: string | undefined; details: string } {
  return { code: error.code, reason: error.metadata?.get('lts-reason')[0]?.toString(), details: error.details };
}

function methodOf(rpc: string): AnyMethod {
  const method = rpcs.get(rpc);
  if (method === undefined) throw new Error(`the contract has no ${rpc}`);
  return method;
}
