import type { JSX } from 'preact';
import { useId, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { Icon } from '../components/icon.tsx';
import { type Action, ActionControl, type OptionalAction } from './action.tsx';
import '../style/actions.css';

/** Distance of a menu from its button and from the edges of the window, in pixels. */
const gap = 6;

interface MenuProps {
  /** Accessible name of the button. */
  name: string;
  /** Visible text of the button. Without one, it shows three dots. */
  label?: string;
  isSmall?: boolean;
  actions: readonly OptionalAction[];
}

/** A button that opens a menu of actions. Dangerous ones come last, behind a line. */
export function Menu({ name, label, isSmall = false, actions }: MenuProps): JSX.Element | null {
  const id = useId();
  const button = useRef<HTMLButtonElement>(null);
  const [isOpen, setOpen] = useState(false);
  const entries = actions.filter((action): action is Action => Boolean(action));
  if (entries.length === 0) return null;
  const close = (): void => {
    setOpen(false);
    // A dialog that the action opens returns the focus to this button.
    button.current?.focus({ preventScroll: true });
  };
  return (
    <>
      <button
        ref={button}
        type="button"
        class={`menu-button ${isSmall ? 'small' : ''} ${label === undefined ? 'dots' : ''}`}
        aria-label={name}
        aria-haspopup="menu"
        aria-expanded={isOpen}
        aria-controls={isOpen ? id : undefined}
        onClick={() => setOpen(!isOpen)}
        onKeyDown={(event) => {
          if (event.key !== 'ArrowDown') return;
          event.preventDefault();
          setOpen(true);
        }}
      >
        {label}
        <Icon name={label === undefined ? 'more' : 'down'} />
      </button>
      {isOpen && button.current && <OpenMenu {...{ id, name, entries, close }} button={button.current} />}
    </>
  );
}

/** Puts a menu below its button, or above it if there is no room below. */
function place(menu: HTMLElement, button: HTMLElement): void {
  const { top, bottom, right } = button.getBoundingClientRect();
  const fitsBelow = bottom + menu.offsetHeight + 2 * gap <= innerHeight;
  menu.style.top = `${fitsBelow ? bottom + gap : Math.max(gap, top - gap - menu.offsetHeight)}px`;
  menu.style.left = `${Math.max(gap, right - menu.offsetWidth)}px`;
}

function OpenMenu(props: {
  id: string;
  name: string;
  entries: readonly Action[];
  button: HTMLElement;
  close: () => void;
}): JSX.Element {
  const { id, name, entries, button, close } = props;
  const element = useRef<HTMLDivElement>(null);
  const items = (): HTMLElement[] => [...(element.current?.querySelectorAll<HTMLElement>('[role=menuitem]') ?? [])];
  useLayoutEffect(() => {
    const menu = element.current as HTMLElement;
    // As a popover, the menu is not clipped by the table that has its button.
    menu.showPopover();
    place(menu, button);
    items()[0]?.focus({ preventScroll: true });
    const listening = new AbortController();
    const options = { capture: true, signal: listening.signal };
    for (const type of ['scroll', 'resize']) addEventListener(type, () => place(menu, button), options);
    const closeIfOutside = (event: Event): void => {
      if (!event.composedPath().some((each) => each === menu || each === button)) close();
    };
    addEventListener('pointerdown', closeIfOutside, options);
    return () => listening.abort();
  }, []);
  const onKeyDown = (event: KeyboardEvent): void => {
    // The shortcuts of the page do not apply in a menu.
    event.stopPropagation();
    if (event.key === 'Escape' || event.key === 'Tab') return close();
    const all = items();
    const at = all.indexOf(document.activeElement as HTMLElement);
    const next = { ArrowDown: at + 1, ArrowUp: at - 1, Home: 0, End: -1 }[event.key];
    if (next === undefined) return;
    event.preventDefault();
    all.at(next % all.length)?.focus();
  };
  const sorted = entries.toSorted((a, b) => Number(a.isDangerous === true) - Number(b.isDangerous === true));
  return (
    <div ref={element} id={id} class="action-menu" role="menu" aria-label={name} popover="manual" onKeyDown={onKeyDown}>
      {sorted.map((action) => (
        <ActionControl key={action.label} action={action} class={action.isDangerous ? 'harms' : ''} closeMenu={close} />
      ))}
    </div>
  );
}
