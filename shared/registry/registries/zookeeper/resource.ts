import type { Logger } from '../../../log/logger.ts';
import type { Clock } from '../../../time/clock.ts';
import type { Connection } from './connection.ts';
import type { Layout } from './layout.ts';
import type { Session } from './session.ts';

/** A registration, election or watch that a registry maintains across connected periods. */
export interface Resource {
  /** Called with the connection when a period begins, and with undefined when it ends. */
  attach(connection: Connection | undefined): void;
  /** Removes its nodes from ZooKeeper, if it has any. */
  close?(): Promise<void>;
  /** Whether the node belongs to this resource. */
  claims?(path: string): boolean;
}

export interface ResourceContext {
  layout: Layout;
  session: Session;
  clock: Clock;
  log: Logger;
  /** Removes a closed resource, which is not attached again. */
  forget(resource: Resource): void;
  /** Reports the removal of an orphaned node of this session. */
  onOrphan(path: string): void;
}
