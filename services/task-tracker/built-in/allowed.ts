/** The lists of a worker. Apart from their settings, so that the public types do not need those of zod. */
export interface Allowed {
  readonly programs: readonly string[];
  readonly folders: readonly string[];
  readonly endings: readonly string[];
  readonly users: readonly string[];
  readonly targets: readonly string[];
}
