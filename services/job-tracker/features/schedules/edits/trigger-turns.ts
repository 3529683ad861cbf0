/** The place of one manual run among those of its schedule. */
export interface TriggerTurn {
  /** Resolves when all earlier runs are in the commit pipeline. */
  entered: Promise<unknown> | undefined;
  /** Resolves when all earlier calls have ended. A repeated try waits for this, since theirs may be repeated too. */
  ended: Promise<unknown> | undefined;
  /** Lets the next run enter the pipeline. */
  pass(): void;
}

/** Keeps the manual runs of each schedule in the order of their calls, while their reads and commits overlap. */
export class TriggerTurns {
  readonly #last = new Map<string, Omit<TriggerTurn, 'pass'>>();

  run<T>(schedule: string, work: (turn: TriggerTurn) => Promise<T>): Promise<T> {
    const { entered, ended } = this.#last.get(schedule) ?? {};
    let pass!: () => void;
    const passed = new Promise<void>((resolve) => (pass = resolve));
    const result = work({ entered, ended, pass }).finally(pass);
    const own = {
      entered: passed.then(() => entered),
      ended: Promise.allSettled([ended, result]).then((): void => {
        if (this.#last.get(schedule) === own) this.#last.delete(schedule);
      }),
    };
    this.#last.set(schedule, own);
    return result;
  }
}
