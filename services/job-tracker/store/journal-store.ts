/*
 * The chunks of a journal and the messages of a run. They stay as long as the run's log, and a rerun begins with a copy.
 *
 * A message wakes its run as a signal does, and gives it a state, if only an empty one. The save that journals a message drops
 * its value; its id stays, against duplicates.
 *
 * The first chunk sets the mark `hasChunks`, so that only workers that set `journal_chunks` get the run.
 */
import type { JournalChunk } from '../../../shared/workflow/journal-chunks.ts';

/** The further content of the save of a journal. An empty checkpoint beside it keeps the stored one. */
export interface JournalChange {
  /** The save changes nothing unless the attempt has stored one with this sequence. */
  buildsOn: number;
  /** Each replaces the stored chunk of its number. */
  chunks: JournalChunk[];
  received: Pick<MessageRow, 'name' | 'message_id'>[];
  /** The text of the run's new policy. */
  policy?: string | undefined;
}

/** The run whose chunks and messages a rerun gets. */
export interface EarlierJournal {
  id: string;
  /** Approximate size of the chunks. Undefined if the run lacks the mark. */
  bytes?: number | undefined;
}

/** Stores a message in the current instance of a task, and makes it due if it sleeps. */
export interface SendMessage {
  kind: 'message';
  partition: number;
  nodeGroup: string;
  id: string;
  name: string;
  messageId: string;
  value: string;
  at: number;
  /** Further runs whose messages make this one `known`. */
  earlierIds?: readonly string[] | undefined;
}

/**
 * Moves the unread messages of a run behind those of the run that waits for it. Their ids stay with both. It applies only
 * while the attempt with this fence runs.
 */
export interface PassMessages {
  kind: 'passMessages';
  partition: number;
  nodeGroup: string;
  id: string;
  fence: number;
  nextId: string;
  /** The text of the next run's new policy. */
  policy?: string | undefined;
}

export interface PassMessagesOutcome {
  kind: 'passMessages';
  applied: boolean;
}

/** The messages of a run. Those that it has passed on count as received. */
export interface MessageCounts {
  unread: number;
  received: number;
}

export interface MessageRow {
  /** Position among the messages of the run. */
  number: number;
  name: string;
  message_id: string;
  value: string;
  at: number;
}

/** Each read returns at most a page. */
export interface JournalQueries {
  listChunks(id: string, first: number, last: number, withResults: boolean): Promise<JournalChunk[]>;
  countMessages(id: string): Promise<MessageCounts>;
  /** Lists unread messages after a number, oldest first. No names means all. */
  listMessages(
    id: string,
    names: readonly string[],
    after: number,
    limit: number,
  ): Promise<{ rows: MessageRow[]; full: boolean }>;
}

export const chunksPerPage = 1_000;
