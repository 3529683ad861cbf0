import { useEffect, useRef, useState } from 'preact/hooks';
import { jsonOfEntry, type JournalEntry, readJournal } from '../../../../shared/workflow/journal.ts';
import { type JournalChunk, recordsOf, wholeJournal } from '../../../../shared/workflow/journal-chunks.ts';
import { errorText } from '../components/dialog.tsx';
import { call } from '../state/call.ts';

/** Returns the entries of the journal in a checkpoint. Each chunk is read once, without its long results. */
export function useJournal(id: string, checkpoint: string): { entries: JournalEntry[]; failure?: string } {
  const [state, setState] = useState<ReturnType<typeof useJournal>>({ entries: [] });
  const known = useRef<Partial<JournalChunk>[]>([]).current;
  useEffect(() => {
    let isCurrent = true;
    const read = async (first: number, last: number): Promise<Partial<JournalChunk>[]> => {
      const { chunks = [] } =
        known.length < first ? await call('JobService/ReadJournal', { instance_id: id, first, last }) : {};
      chunks.forEach((chunk, at) => (known[first - 1 + at] = chunk as Partial<JournalChunk>));
      return known.slice(first - 1, last);
    };
    const stored = readJournal(checkpoint);
    if (stored)
      wholeJournal(stored, read).then(
        (journal) => isCurrent && setState({ entries: journal?.entries ?? [] }),
        (error: unknown) => isCurrent && setState(({ entries }) => ({ entries, failure: errorText(error) })),
      );
    return () => void (isCurrent = false);
  }, [id, checkpoint, known]);
  return state;
}

/** Reads the whole result of a step as JSON. */
export async function readResult(id: string, { name, chunk = 0 }: JournalEntry): Promise<string> {
  const { chunks = [] } = await call('JobService/ReadJournal', {
    instance_id: id,
    first: chunk,
    last: chunk,
    with_results: true,
  });
  const records = (chunks as Partial<JournalChunk>[]).flatMap(recordsOf) as JournalEntry[];
  return jsonOfEntry(records.findLast((each) => each.name === name && 'value' in each) ?? {});
}
