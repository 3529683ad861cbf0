import type { JSX } from 'preact';
import { t } from '../texts/texts.ts';
import { Icon } from './icon.tsx';

/** Warning that the data of some trackers is missing, because they did not answer. */
export function MissingTrackers({ addresses }: { addresses: readonly string[] }): JSX.Element | null {
  if (addresses.length === 0) return null;
  return (
    <p class="failure" role="alert">
      <Icon name="warning" /> {t.missing(addresses.join(', '))}
    </p>
  );
}
