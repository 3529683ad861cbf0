import type { Clock, Timer } from '../../../../../shared/time/clock.ts';
import { type RawTask, type RawWorkResponse, type SessionStream, sizeOf, WorkerSession } from '../worker-session.ts';

/** Maximum size of the tasks of one reply. */
const maxReplyBytes = 4 * 1024 * 1024;

/** Callbacks of a poll stream for the attempts of its tasks. */
export interface PollEvents {
  /** Called just before a task leaves. Returns false if it must not. */
  handOut(task: RawTask): boolean;
  /** Called for a task that no poll takes. */
  leftOver(task: RawTask): void;
  /** Called when the open polls want more tasks than before. */
  wantsMore(): void;
}

/** The tasks that a poll asks for. */
export interface Wanted {
  /** Tasks that begin at once. */
  readonly slots: number;
  /** Further tasks, which wait on the caller for a slot. */
  readonly ahead: number;
}

interface Poll extends Wanted {
  readonly maxTasks: number;
  readonly timer: Timer;
  /** Whether its wait is over. */
  isDue: boolean;
  answer(tasks: RawTask[]): void;
}

/**
 * The open polls of one caller, as the stream under its session. The session's credits are what these polls want, so
 * they fall when one ends. Tasks go to the polls in turn. A poll is not answered while starts are being committed that
 * the other polls could not take, even if its wait is over.
 */
export class PollStream implements SessionStream {
  readonly session: WorkerSession;
  readonly writer: SessionStream['writer'] = {
    ready: true,
    write: (frame) => this.#write(frame),
    onDrain: () => undefined,
    close: () => undefined,
  };
  /** Time that the last poll for tasks ahead has taken. */
  replyMs = 0;
  readonly #events: PollEvents;
  readonly #clock: Clock;
  /** The open polls, the oldest first. */
  readonly #polls = new Set<Poll>();
  /** Tasks that were written and are in no reply yet. */
  readonly #tasks: RawTask[] = [];
  #written = 0;
  #wanted = 0;
  #isPlanned = false;
  /** Whether the tracker is about to stop, so that no poll waits. */
  #isDraining = false;
  #isRecalled = false;

  constructor(events: PollEvents, clock: Clock) {
    this.#events = events;
    this.#clock = clock;
    this.session = new WorkerSession(this, clock.monotonic());
  }

  /** Number of tasks that the open polls want. */
  get wanted(): number {
    return this.#wanted;
  }

  get isIdle(): boolean {
    return this.#polls.size + this.#tasks.length + this.#underway === 0;
  }

  /** Opens a poll. It resolves without tasks when its caller leaves. */
  poll({ slots, ahead }: Wanted, waitMs: number, left: AbortSignal): Promise<RawTask[]> {
    const maxTasks = slots + ahead;
    return new Promise((answer) => {
      const due = (): void => {
        poll.isDue = true;
        this.#settle();
      };
      const timer = this.#clock.after(waitMs, due, { unref: true });
      const poll: Poll = { slots, ahead, maxTasks, answer, isDue: false, timer };
      this.#polls.add(poll);
      this.#wanted += maxTasks;
      this.session.wantedAhead += ahead;
      this.#grant();
      left.addEventListener('abort', () => this.#close(poll, []), { once: true });
      this.#events.wantsMore();
    });
  }

  /** Whether the caller must return the tasks that it holds ahead. It says so once. */
  takeRecall(): boolean {
    const isRecalled = this.#isRecalled;
    this.#isRecalled = false;
    return isRecalled;
  }

  /** Answers all polls. The attempts of tasks that are left over belong to the next owner. */
  end(): void {
    for (const poll of this.#polls) this.#close(poll, this.#take(poll));
  }

  /** Ends the waits of the open polls, so that they are answered as soon as no start is being committed for them. */
  endWaits(): void {
    for (const poll of this.#polls) poll.isDue = true;
    this.#settle();
  }

  room(): void {
    this.#events.wantsMore();
  }

  read(): void {}

  /** Plans the replies for the end of this turn, when all tasks of a commit are written. */
  unreserved(): void {
    if (this.#isPlanned) return;
    this.#isPlanned = true;
    this.#clock.soon(() => {
      this.#isPlanned = false;
      this.#settle();
    });
  }

  /** Number of tasks that are being committed or wait to be written. */
  get #underway(): number {
    return this.session.reserved + this.session.sent - this.#written;
  }

  #write({ tasks, drain, recall, cancels }: RawWorkResponse): void {
    // A cancelled task may be among those that the caller holds.
    if (recall ?? cancels) this.#isRecalled = true;
    if (!tasks && !drain) return;
    this.#isDraining ||= Boolean(drain);
    this.#tasks.push(...(tasks?.tasks ?? []));
    this.#written += tasks?.tasks.length ?? 0;
    this.unreserved();
  }

  #settle(): void {
    if (this.session.closed) return;
    for (const poll of this.#polls) {
      if (this.#tasks.length === 0 && !poll.isDue && !this.#isDraining) continue;
      if (this.#tasks.length < poll.maxTasks && this.#underway > this.#wanted - poll.maxTasks) break;
      this.#close(poll, this.#take(poll));
    }
    if (this.#polls.size === 0) for (const task of this.#tasks.splice(0)) this.#events.leftOver(task);
    this.#grant();
  }

  /** A task that begins at once goes only to a poll that has reserved a slot for it. */
  #take({ slots, maxTasks }: Poll): RawTask[] {
    const taken: RawTask[] = [];
    let freeSlots = slots;
    let bytes = 0;
    for (const task of this.#tasks.splice(0)) {
      const needsSlot = !task.begin_within;
      const hasRoom = taken.length < maxTasks && (freeSlots > 0 || !needsSlot);
      if (hasRoom) bytes += sizeOf(task);
      if (hasRoom && (taken.length === 0 || bytes <= maxReplyBytes)) {
        taken.push(task);
        if (needsSlot) freeSlots--;
      } else this.#tasks.push(task);
    }
    return taken.filter((task) => this.#events.handOut(task));
  }

  #close(poll: Poll, tasks: RawTask[]): void {
    if (!this.#polls.delete(poll)) return;
    poll.timer.cancel();
    this.#wanted -= poll.maxTasks;
    this.session.wantedAhead -= poll.ahead;
    this.#grant();
    poll.answer(tasks);
    // Its tasks need another poll, or must go back.
    if (this.#tasks.length > 0) this.unreserved();
  }

  #grant(): void {
    this.session.granted = this.#written - this.#tasks.length + this.#wanted - this.session.wantedAhead;
  }
}
