/** Allowlists of a worker for scripts and calls. */
export interface Allowed {
  readonly programs: readonly string[];
  readonly folders: readonly string[];
  readonly endings: readonly string[];
  readonly users: readonly string[];
  readonly targets: readonly string[];
}
