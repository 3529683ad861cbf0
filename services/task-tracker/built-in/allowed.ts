/** Allowlists of a worker for scripts and calls. */
export interface Allowed {
  /** Programs that may run, with any arguments and script text. */
  readonly programs: readonly string[];
  /** Folders whose files may run. */
  readonly folders: readonly string[];
  /** File extensions to which `folders` is restricted. */
  readonly endings: readonly string[];
  /** Users that a script may run as. */
  readonly users: readonly string[];
  /** Hosts and address ranges that may be called. */
  readonly targets: readonly string[];
  /** Hosts and address ranges from which scripts may fetch archives. */
  readonly archives?: readonly string[];
}
