import { Channel, type ChannelInterface, status, type StatusObject } from '@grpc/grpc-js';
import { reasonKey, toGrpcStatus } from '../errors/grpc-status.ts';
import { LtsError } from '../errors/lts-error.ts';
import { isHttpAnswer } from '../errors/proxy-answer.ts';
import { protocol } from '../protocol.ts';
import { version } from '../version.ts';
import { methodNamed } from './contract.ts';
import { pathOf } from './methods.ts';

type Call = ReturnType<ChannelInterface['createCall']>;
type CallArguments = Parameters<ChannelInterface['createCall']>;

const checkName = 'ProtocolService/CheckProtocol';

/**
 * A channel on which an older server carries out no call. Until CheckProtocol has succeeded once, each call waits for a
 * check of its own, which has its deadline and its headers. If the check fails, the call fails with that status.
 */
export class CheckedChannel extends Channel {
  readonly #address: string;
  #isChecked = false;

  constructor(...settings: ConstructorParameters<typeof Channel>) {
    super(...settings);
    this.#address = settings[0];
  }

  override createCall(...[path, ...options]: CallArguments): Call {
    // Health checks work at servers of every release.
    if (this.#isChecked || !path.startsWith('/lts.v1.')) return super.createCall(path, ...options);
    return callAfterCheck(this.#address, super.createCall(pathOf(checkName), ...options), () => {
      this.#isChecked = true;
      return super.createCall(path, ...options);
    });
  }
}

/** Returns a call that holds back what it is given until the check has succeeded. */
function callAfterCheck(address: string, check: Call, createCall: () => Call): Call {
  let call: Call | undefined;
  const held: ((call: Call) => void)[] = [];
  const pass = (action: (call: Call) => void): void => {
    if (call === undefined) held.push(action);
    else action(call);
  };
  return {
    start(metadata, listener) {
      pass((made) => made.start(metadata, listener));
      const onReceiveStatus = (ended: StatusObject): void => {
        if (ended.code !== status.OK) return listener.onReceiveStatus(statusOfFailedCheck(address, ended));
        try {
          call = createCall();
        } catch {
          return listener.onReceiveStatus({ ...ended, code: status.UNAVAILABLE, details: 'the client is closed' });
        }
        for (const action of held.splice(0)) action(call);
      };
      check.start(metadata.clone(), { onReceiveMetadata: ignore, onReceiveMessage: ignore, onReceiveStatus });
      check.sendMessageWithContext({}, methodNamed(checkName).requestSerialize({ protocol }));
      check.halfClose();
      check.startRead();
    },
    cancelWithStatus(code, details) {
      check.cancelWithStatus(code, details);
      // The check may have succeeded already, with its status still on the way.
      pass((made) => made.cancelWithStatus(code, details));
    },
    sendMessageWithContext: (context, bytes) => pass((made) => made.sendMessageWithContext(context, bytes)),
    startRead: () => pass((made) => made.startRead()),
    halfClose: () => pass((made) => made.halfClose()),
    setCredentials: (credentials) => pass((made) => made.setCredentials(credentials)),
    getPeer: () => (call ?? check).getPeer(),
    getCallNumber: () => (call ?? check).getCallNumber(),
    getAuthContext: () => (call ?? check).getAuthContext(),
  };
}

function ignore(): void {}

function statusOfFailedCheck(address: string, failed: StatusObject): StatusObject {
  const lacksCheck = failed.code === status.UNIMPLEMENTED && !isHttpAnswer(failed);
  if (!lacksCheck && failed.metadata.get(reasonKey)[0] !== 'OLDER_TRACKER') return failed;
  const message = `the server at ${address} is older than this release (${version}), or is not one of LTS; upgrade the JobTrackers, then the gateways`;
  return toGrpcStatus(new LtsError('OLDER_TRACKER', message), ignore);
}
