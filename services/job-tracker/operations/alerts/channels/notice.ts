import type { Channel__Output } from '../../../../../shared/grpc/generated/lts/v1/Channel.ts';

/** One problem in a notice. All texts are plain and in the language of the channel, and may contain text of jobs. */
export interface NoticeItem {
  /** Stays the same in all notices about this problem. */
  key: string;
  /** The kind, group, subject, rule and severity of the problem, without empty ones, for programs. */
  labels: Readonly<Record<string, string>>;
  headline: string;
  /** Further facts as pairs of name and value, such as the start and the cause. A value may have several lines. */
  facts: readonly (readonly [name: string, value: string])[];
  count: number;
  since: number;
  /** Time at which the problem ended. 0 while it is open. */
  solvedAt: number;
  /** Address of the details in the console. Empty if the address of the console is not known. */
  url: string;
}

/** A message to a channel, before it gets the channel's format. */
export interface Notice {
  /** Stays the same when the notice is sent again. */
  id: string;
  /** Id of the first notice about the first item. Equals `id` if this is that notice. */
  threadId: string;
  at: number;
  cluster: string;
  /** Name of the channel. */
  channel: string;
  /** One line that sums the notice up. */
  title: string;
  /** The worst severity of the open items, for a webhook also of others in the thread, or "solved" if none is open. */
  level: 'critical' | 'warning' | 'info' | 'solved';
  /** The items, the worst first. None for a heartbeat. */
  items: readonly NoticeItem[];
  /** Number of further items, which were left out. */
  omitted: number;
  /** Address of the console. Empty if it is not known. */
  consoleUrl: string;
}

/** The members that the error of a delivery may have. */
export interface FailureDetails {
  /** Delay for which the receiver has asked. */
  retryAfterMs?: number | undefined;
  /** Whether the receiver may have refused the notice for its text. */
  mayBeText?: boolean | undefined;
  /** Set if some recipients have got the mail: those of the others that were refused only for now. */
  laterTo?: readonly string[] | undefined;
}

/** Delivers a notice, or rejects with an error that has FailureDetails, and no secret in its message. */
export type SendNotice = (channel: Channel__Output, notice: Notice) => Promise<void>;
