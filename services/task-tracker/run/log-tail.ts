import { gapText } from '../../../shared/log/run-log-limit.ts';
import type { Clock, Timer } from '../../../shared/time/clock.ts';
import type { RunLine } from '../session/messages.ts';

export interface LogSize {
  lines: number;
  characters: number;
}

/** Time in which a run sends one tail's worth of lines. Further ones wait for its end, and only the newest of them are sent. */
const windowMs = 2_000;
/** Old lines are dropped in blocks, when the tail has grown by a tenth. */
const slack = 1.1;

/** The newest lines of a long log. They are sent as they come, with the order to drop the older ones from the store. */
export class LogTail {
  readonly #limit: LogSize;
  readonly #clock: Clock;
  readonly #send: (line: RunLine) => void;
  /** The lines that the store should have, sent or not. */
  readonly #lines: RunLine[] = [];
  #characters = 0;
  /** The unsent lines that are never dropped, each with the tail number before it. */
  readonly #kept: { line: RunLine; after: number }[] = [];
  /** Number of the lines before `#lines`. */
  #dropped = 0;
  /** The last tail number that was sent, and the last one whose drop was ordered. */
  #sentThrough = 0;
  #orderedThrough = 0;
  /** What has been sent since the window began. */
  #window = { beganAt: -Infinity, lines: 0, characters: 0 };
  #timer: Timer | undefined;

  constructor(limit: LogSize, clock: Clock, send: (line: RunLine) => void) {
    this.#limit = limit;
    this.#clock = clock;
    this.#send = send;
  }

  add(line: RunLine): void {
    const { lines, characters } = this.#limit;
    this.#lines.push(line);
    this.#characters += line.text.length;
    if (this.#lines.length > lines * slack || this.#characters > characters * slack) this.#dropOldest();
    // No timer fires while a runner blocks its thread.
    if (this.#clock.monotonic() - this.#window.beganAt >= windowMs) this.#beginWindow();
    else if (this.#window.lines < lines && this.#window.characters < characters) this.#sendNew();
    else this.#timer ??= this.#clock.after(windowMs, () => this.#beginWindow(), { unref: true });
  }

  /** Adds a line that is never dropped. It is sent in its order with the others. */
  keep(line: RunLine): void {
    this.#kept.push({ line, after: this.#dropped + this.#lines.length });
    this.#sendKept(this.#sentThrough);
  }

  close(): void {
    this.#timer?.cancel();
    this.#sendNew();
  }

  #beginWindow(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#window = { beganAt: this.#clock.monotonic(), lines: 0, characters: 0 };
    this.#sendNew();
  }

  #dropOldest(): void {
    const { lines, characters } = this.#limit;
    let count = 0;
    while (this.#lines.length - count > lines || this.#characters > characters)
      this.#characters -= this.#lines[count++]?.text.length ?? 0;
    this.#lines.splice(0, count);
    this.#dropped += count;
  }

  #sendNew(): void {
    const dropped = this.#dropped;
    const unsent = this.#lines.slice(Math.max(this.#sentThrough - dropped, 0));
    const [first] = unsent;
    // A reader who follows the log has not seen the dropped lines, and gets the mark as a new line.
    if (first && dropped > this.#sentThrough)
      this.#sendLine({ ...first, level: 'LOG_LEVEL_WARN', text: gapText(dropped), truncated: true }, dropped);
    for (const line of unsent) this.#sendLine(line, this.#sentThrough + 1);
    this.#sendKept(Infinity);
  }

  /** Sends the kept lines that come before the tail number after this one. */
  #sendKept(through: number): void {
    for (let [next] = this.#kept; next && next.after <= through; [next] = this.#kept) {
      this.#kept.shift();
      this.#send(next.line);
    }
  }

  #sendLine(line: RunLine, tailNumber: number): void {
    this.#sendKept(tailNumber - 1);
    const dropThrough = this.#dropped > this.#orderedThrough ? this.#dropped : 0;
    this.#send({ ...line, tail: { tail_number: tailNumber, drop_through: dropThrough } });
    this.#sentThrough = tailNumber;
    this.#orderedThrough = this.#dropped;
    this.#window.lines++;
    this.#window.characters += line.text.length;
  }
}
