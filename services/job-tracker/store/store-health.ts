/** Health of the store. */
export interface StoreHealth {
  /**
   * LOCKED: another process holds its lock. AWAY: its server cannot be reached or accepts no writes, and the store
   * recovers as soon as one does. FAILED: the process must be restarted.
   */
  state: 'OK' | 'LOCKED' | 'AWAY' | 'FAILED' | 'CLOSED';
  message: string;
  /** Free bytes of its file system. Undefined for a database server, which has its own. */
  freeBytes: number | undefined;
  /** The store's clock minus the clock of this host, in milliseconds. 0 for a store on this host. */
  clockOffsetMs: number;
  /** Problems that do not stop the store. */
  warnings: StoreWarning[];
}

/** A stable reason, and a sentence with the value and the remedy. */
export interface StoreWarning {
  reason:
    | 'ACKS_NOT_DURABLE'
    | 'ACKS_NOT_REPLICATED'
    | 'LONG_SNAPSHOT'
    | 'CHORE_FAILS'
    | 'CLOCK_OFFSET'
    | 'CLOCK_JUMPED'
    | 'DISK_FILLS'
    | 'STORE_REWOUND'
    | 'STORE_MOVED'
    | 'REPLICA_ASYNC'
    | 'DISK_LOW';
  message: string;
}
