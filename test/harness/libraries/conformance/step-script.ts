/*
 * The job type `steps` of a test program with the ability `durable`. `node-steps.ts` is the model.
 *
 * It is a durable job whose payload is `{ "script": [OPERATION, …] }`. If the file EFFECTS.TASK_ID.script exists, the program
 * reads that object from there, which stands for a deployment of new code. It notes `start` and `done` as the other types
 * do, performs the operations in order, and returns their outputs, joined by commas. An empty output is left out.
 */

/** A step. Each try first appends the line "TASK_ID<tab>NAME<tab>KEY" to EFFECTS.steps. Its retries are 1 ms apart. */
export interface StepOperation {
  op: 'step';
  name: string;
  /** The result and the output. */
  text?: string;
  /** The result is this whole number of 64 bits, as a number. The output is its digits. */
  number?: string;
  /** The result is a text of so many letters. The output is its length. */
  size?: number;
  /** A try throws the ordinary error "boom" while EFFECTS.steps has at most so many lines for this task and name. */
  fails?: number;
  /** The step throws the library's error that forbids a retry, with the message "never". */
  refuses?: boolean;
  /** The step goes on only when the file EFFECTS.TASK_ID exists. When it is asked to stop, it throws. */
  holds?: boolean;
  /** The step performs these operations. Any but `failed` and `emit` is a mistake. */
  ops?: Operation[];
  /** The step has the option `undoes`. */
  undoes?: boolean;
  /** Number of further tries. Without it, there are none. */
  retries?: number;
  /** [step-timeouts] Time limit of a try, in milliseconds. */
  timeout?: number;
}

export type Operation =
  | StepOperation
  | { op: 'sleep'; name: string; ms: number }
  /** Waits for one of the signals or messages, at most for `ms`. The output is "NAME=VALUE" or "timeout". */
  | { op: 'signal' | 'message'; name: string; names: string[]; ms: number }
  /** Runs a batch of parts of type `obey`. The output is "NAME=RESULT" of all, sorted and joined by "+". Throws if one has failed. */
  | { op: 'parts'; name: string; parts: Record<string, object> }
  /** Runs with `runPart` one part of type `obey`, which does `text` with the text "41". The output is its result. */
  | { op: 'part'; name: string; text: string }
  /** Runs such a batch, and keeps its summary without reading it. It has no output. */
  | { op: 'unread'; name: string; parts: Record<string, object> }
  /** Reads the kept summary. The output is "NUMBER failed". */
  | { op: 'failed' }
  /**
   * Performs `ops` with the language's ordinary error handling. After an error, their outputs are dropped: the output is then
   * "caught", or "caught CODE" for a failed step with a code, and `handler` is performed. With `rethrows`, the error then goes on.
   */
  | { op: 'try'; ops: Operation[]; handler: Operation[]; rethrows?: boolean }
  /** Performs the operations at once, in the usual way of the language, and awaits them. The outputs are in their order. */
  | { op: 'parallel'; ops: Operation[] }
  /** Writes the text to the log of the run. */
  | { op: 'log'; text: string }
  /** [feeds] Emits the text. */
  | { op: 'emit'; text: string }
  /** Throws the ordinary error "outside". */
  | { op: 'throw' };
