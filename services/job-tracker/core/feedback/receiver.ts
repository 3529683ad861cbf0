import type { LtsError } from '../../../../shared/errors/lts-error.ts';
import type { GroupMaster } from '../../../../shared/grpc/generated/lts/v1/GroupMaster.ts';
import type { FeedbackRow } from '../../store/log-and-feedback-rows.ts';

/** A connected JobClient that takes results. */
export interface Receiver {
  readonly submitNodeGroup: string;
  readonly clientId: string;
  readonly address: string;
  readonly since: number;
  readonly maxInFlight: number;
  /** Newest time of the client's monotonic clock. 0 means the client does not send it. */
  clientTime: number;
  /** Ids of results that are delivered and not settled. */
  readonly inFlight: Set<string>;
  /** Whether the stream takes a frame now. */
  ready(): boolean;
  send(rows: readonly FeedbackRow[]): void;
  /** Announces the master of the group. Skipped while the stream is full. */
  master(master: GroupMaster): void;
  end(error: LtsError): void;
}
