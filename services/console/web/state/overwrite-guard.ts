import { t } from '../texts/texts.ts';

type Texts = Readonly<Record<string, string>>;

/**
 * Returns a check for dialogs whose calls have no version. It throws once if somebody else has changed a field that is
 * about to be saved, so that a second save is a decision.
 */
export function overwriteGuard(opened: Texts, labels: Texts): (stored: Texts, sent: readonly string[]) => void {
  const seen = { ...opened };
  return (stored, sent) => {
    const changed = sent.filter((field) => stored[field] !== seen[field]);
    for (const field of changed) seen[field] = stored[field] ?? '';
    const named = changed.map((field) => `${labels[field]} (${stored[field] || '–'})`);
    if (named.length > 0) throw new Error(t.overwrites(named.join(', ')));
  };
}
