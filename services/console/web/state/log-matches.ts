import { useEffect, useState } from 'preact/hooks';
import { errorText } from '../components/dialog.tsx';
import type { LogLine } from './calls.ts';
import { type LogFilter, type LogSelector, wholeLog } from './log-pages.ts';

/** Maximum number of earlier matches that a page keeps. */
const maxMatches = 5_000;
/** Pause in typing after which the search begins. */
const typingMs = 200;

/** The matches among the lines up to the one with the number `through`. */
interface Searched {
  /** The log and the filter. */
  key: string;
  through: number;
  /** The last of them. */
  lines: readonly LogLine[];
  isCut: boolean;
  failure: string;
}

/**
 * Searches the part of a log that the page has not loaded, which ends at the token `start`. That end moves on while the log
 * grows, and the search follows it.
 */
export function useEarlierMatches(
  log: LogSelector,
  filter: LogFilter | undefined,
  start: string,
): Omit<Searched, 'key' | 'through'> & { isSearching: boolean } {
  const [key, end] = [JSON.stringify([log, filter]), filter ? Number(start) : 0];
  const nothing: Searched = { key, through: 0, lines: [], isCut: false, failure: '' };
  const [last, setSearched] = useState(nothing);
  const searched = last.key === key ? last : nothing;
  useEffect(() => {
    if (filter === undefined || searched.through >= end) return undefined;
    let [isCurrent, known] = [true, searched];
    const search = async (): Promise<void> => {
      for await (const { token, lines } of wholeLog(log, filter, known.through ? String(known.through) : '')) {
        if (!isCurrent) return;
        const all = [...known.lines, ...lines.filter(({ cursor }) => Number(cursor) <= end)];
        const through = Math.min(Number(token || end), end);
        known = { ...nothing, through, lines: all.slice(-maxMatches), isCut: known.isCut || all.length > maxMatches };
        setSearched(known);
        if (through === end) return;
      }
    };
    const fail = (error: unknown): unknown => isCurrent && setSearched({ ...known, failure: errorText(error) });
    const timer = setTimeout(() => void search().catch(fail), typingMs);
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  }, [key, end]);
  // The page may have loaded earlier lines since.
  const lines = searched.lines.filter(({ cursor }) => Number(cursor) <= end);
  return { ...searched, lines, isSearching: searched.through < end };
}
