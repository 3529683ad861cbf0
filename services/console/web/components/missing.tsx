import type { JSX } from 'preact';
import { t } from '../texts/texts.js';
import { Icon } from './icon.js';

/** Says that trackers did not answer, so that their part is missing. */
export function Missing({ addresses }: { addresses: readonly string[] }): JSX.Element | null {
  if (addresses.length === 0) return null;
  return (
    <p class="failure" role="alert">
      <Icon name="warning" /> {t.missing(addresses.join(', '))}
    </p>
  );
}
