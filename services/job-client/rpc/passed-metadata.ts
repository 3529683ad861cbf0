import type { Metadata } from '@grpc/grpc-js';
import { passCaller } from '../../../shared/access/passed-caller.js';
import type { IncomingCall } from '../../../shared/grpc/handlers.js';

/** Headers that describe the caller's connection, not its call. */
const connectionHeader = /^(:|grpc-|(host|te|content-type|content-length|connection|user-agent)$)/;

/**
 * Returns the metadata with which a call is passed on, such as the id of a trace, with the caller's name.
 *
 * @param hasToken whether the gateway calls with a token of its own. It has then checked that of its caller
 */
export function passedMetadata(call: IncomingCall, hasToken: boolean): Metadata {
  const metadata = call.metadata.clone();
  for (const name of Object.keys(metadata.getMap())) if (connectionHeader.test(name)) metadata.remove(name);
  if (hasToken) metadata.remove('authorization');
  passCaller(metadata, call);
  return metadata;
}
