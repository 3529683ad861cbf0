import type { JSX } from 'preact';
import { t } from '../texts/texts.ts';
import { ActionControl, type OptionalAction } from './action.tsx';
import { Menu } from './menu.tsx';

interface ActionBarProps {
  /** The action that has a button of its own. */
  main: OptionalAction;
  /** The actions in the menu. */
  more: readonly OptionalAction[];
  /** Highlights the main action, as the one that the page recommends. */
  isPrimary?: boolean;
  /** Name of the object in a row of a list. The buttons are then small, and screen readers name the object. */
  row?: string | undefined;
}

/** The actions of a page or a row: one button, and a menu for the others. */
export function ActionBar({ main, more, isPrimary = false, row }: ActionBarProps): JSX.Element {
  const isSmall = row !== undefined;
  return (
    <div class="buttons action-bar">
      {main && <ActionControl action={main} class={isSmall ? 'small' : isPrimary ? 'primary' : ''} />}
      <Menu name={isSmall ? t.moreActionsFor(row) : t.moreActions} isSmall={isSmall} actions={more} />
    </div>
  );
}
