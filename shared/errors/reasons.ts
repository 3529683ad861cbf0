import { status } from '@grpc/grpc-js';

/**
 * Every reason an error of this system can have, with its gRPC status and the advice for the caller. The reason travels
 * as trailing metadata `lts-reason`. The table in docs/reference/errors.md is made from this one.
 */
export const reasons = {
  INVALID_ARGUMENT: { code: status.INVALID_ARGUMENT, action: 'Correct the named field and call again.' },
  CRON_INVALID: {
    code: status.INVALID_ARGUMENT,
    action: 'Correct the named part of the expression; `lts schedule preview` shows when it fires.',
  },
  BAD_FRAME: { code: status.INVALID_ARGUMENT, action: 'The peer violated the stream protocol: update or correct it.' },
  INSTANCE_ID_CONFLICT: { code: status.ALREADY_EXISTS, action: 'Use a new instance_id for a different job.' },
  REQUEST_ID_CONFLICT: { code: status.ALREADY_EXISTS, action: 'Use a new request_id for a job of another type.' },
  DUPLICATE_IGNORED: {
    code: status.ALREADY_EXISTS,
    action: 'Another job of the task waits: wait for its end, use another task_id, or replace it (`replace_on_exist`).',
  },
  INSTANCE_NOT_FOUND: {
    code: status.NOT_FOUND,
    action:
      'Check the id, the task and the group. Ended instances are deleted after `--retention`, or earlier when the store reaches `--retention-size`.',
  },
  NOT_FOUND: { code: status.NOT_FOUND, action: 'Check the name.' },
  BACKLOG_FULL: {
    code: status.RESOURCE_EXHAUSTED,
    action: 'Wait until workers have caught up, add workers, or raise the limit.',
  },
  DISK_LOW: { code: status.RESOURCE_EXHAUSTED, action: 'Free space on the disk of the store.' },
  FAIL_STORE_FULL: {
    code: status.RESOURCE_EXHAUSTED,
    action: 'Make a tracker available again, raise the size of the FailStore, or free space on its disk.',
  },
  TOO_MANY_CALLS: { code: status.RESOURCE_EXHAUSTED, action: 'Call again after a back-off.' },
  NOT_OWNER: { code: status.UNAVAILABLE, action: 'Call the tracker in lts-owner, or the gateway, with the same ids.' },
  LOADING: { code: status.UNAVAILABLE, action: 'Call again in a moment with the same ids.' },
  DRAINING: { code: status.UNAVAILABLE, action: 'Call another node with the same ids.' },
  NO_TRACKER: { code: status.UNAVAILABLE, action: 'Start a JobTracker, or check the addresses.' },
  OLDER_TRACKER: {
    code: status.UNAVAILABLE,
    action: 'Upgrade the JobTrackers, then the gateways, and call again with the same ids.',
  },
  STORE_LOCKED: {
    code: status.UNAVAILABLE,
    action: 'Another process holds the store: end or resume the named process.',
  },
  STORE_FAILED: { code: status.UNAVAILABLE, action: "Read the tracker's log. Call again with the same ids." },
  OUTBOX_FAILED: {
    code: status.UNAVAILABLE,
    action:
      "Check the URL, the password and the rights for the application's database. Its rows stay until a relay reads them.",
  },
  REGISTRY_UNAVAILABLE: {
    code: status.UNAVAILABLE,
    action:
      'Check ZooKeeper, or the database with --registry postgres. Owners of partitions work as long as they reach the store.',
  },
  PROVIDER_UNAVAILABLE: {
    code: status.UNAVAILABLE,
    action: 'Check the identity provider and its entry in keys.json, then call again with the same ids.',
  },
  DEADLINE_PASSED: { code: status.DEADLINE_EXCEEDED, action: 'The outcome is unknown: call again with the same ids.' },
  TOKEN_INVALID: {
    code: status.UNAUTHENTICATED,
    action: 'Send a valid token: name the access folder with `--access`, or make a new token with `lts token create`.',
  },
  NOT_PERMITTED: {
    code: status.PERMISSION_DENIED,
    action: 'Use a token with one of the named roles; see `lts token create`.',
  },
  LOGIN_FAILED: {
    code: status.PERMISSION_DENIED,
    action:
      'Check the name and the password. An administrator can set a new one. For a provider, check its entry in keys.json.',
  },
  INCARNATION_SUPERSEDED: {
    code: status.FAILED_PRECONDITION,
    action: 'A newer process of this node is running: stop this one.',
  },
  STORE_FOREIGN: {
    code: status.FAILED_PRECONDITION,
    action: 'The store belongs to another cluster or is a copy, or the file is not a store of LTS: use the right one.',
  },
  STORE_NEWER: {
    code: status.FAILED_PRECONDITION,
    action: 'A newer version has written to the store: run that version.',
  },
  STORE_UNSAFE: {
    code: status.FAILED_PRECONDITION,
    action: 'Correct the named setting of the database. With it, confirmed data can be lost.',
  },
  STORE_DAMAGED: { code: status.DATA_LOSS, action: 'Restore the store from a backup.' },
  CONFIG_INVALID: { code: status.FAILED_PRECONDITION, action: 'Correct the named settings.' },
  PARENT_OVER: {
    code: status.FAILED_PRECONDITION,
    action: 'The attempt that adds the part has ended, or is told to stop: end it. Its successor adds the part again.',
  },
  ATTEMPT_OVER: {
    code: status.FAILED_PRECONDITION,
    action: 'This attempt has ended, and another one may be running. Stop the runner.',
  },
  ATTEMPT_FOREIGN: {
    code: status.FAILED_PRECONDITION,
    action: 'Send the node_id with which the task was taken, and the attempt and fencing_token of that task.',
  },
  TOO_MANY_PARTS: {
    code: status.FAILED_PRECONDITION,
    action: 'Let the job add fewer and larger parts, or raise `--max-parts` of the JobTrackers.',
  },
  NEVER_FIRES: {
    code: status.FAILED_PRECONDITION,
    action: 'The schedule has no time left at which it could fire: submit it again with other times.',
  },
  NOT_ENDED: {
    code: status.FAILED_PRECONDITION,
    action: 'Only ended jobs can run again or be erased: wait for the end, or cancel the job first.',
  },
  RUN_ERASED: {
    code: status.FAILED_PRECONDITION,
    action: 'The content of the run is gone: check what it has done, and submit a new job for the rest.',
  },
  NOT_CHANGEABLE: {
    code: status.FAILED_PRECONDITION,
    action: 'The run has ended, the step is in another state, or a repair needs force: look at it first.',
  },
  LAST_TRACKER: {
    code: status.FAILED_PRECONDITION,
    action: 'Start another JobTracker, or undrain one. To shut this one down, just stop it.',
  },
  TRACKERS_RUNNING: {
    code: status.FAILED_PRECONDITION,
    action: 'Stop or update the named trackers first.',
  },
  STALE_EPOCH: { code: status.ABORTED, action: 'Another owner has taken over: follow the cluster map.' },
  VERSION_CONFLICT: { code: status.ABORTED, action: 'Read the current version and repeat the change.' },
  UNSUPPORTED: { code: status.UNIMPLEMENTED, action: 'Call a node that serves it.' },
  CANCELLED: { code: status.CANCELLED, action: 'Nothing: the caller cancelled the call.' },
  INTERNAL: {
    code: status.INTERNAL,
    action: 'This is a bug in LTS: report it with the correlation id from the message.',
  },
} as const satisfies Record<string, { code: status; action: string }>;

/** Stable reason of an error. docs/reference/errors.md lists all. */
export type Reason = keyof typeof reasons;

const transientCodes = new Set([
  status.UNAVAILABLE,
  status.DEADLINE_EXCEEDED,
  status.RESOURCE_EXHAUSTED,
  status.CANCELLED,
]);

/** Whether the same request can succeed later. */
export function mayRepeat(reason: string): boolean {
  return reason === 'STALE_EPOCH' || (reason in reasons && transientCodes.has(reasons[reason as Reason].code));
}
