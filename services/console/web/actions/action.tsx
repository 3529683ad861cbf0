import type { JSX } from 'preact';
import { errorText } from '../components/dialog.tsx';
import { Icon, type IconName } from '../components/icon.tsx';
import { notify } from '../components/notice.tsx';
import type { Method } from '../state/calls.ts';
import { denialReason } from '../state/session.ts';

/** Something that a user can do with a run, a schedule or another object. It has either `run` or `href`. */
export interface Action {
  label: string;
  icon?: IconName;
  /** Explanation, shown as a tooltip. */
  help?: string;
  /** The RPC that the action needs. If the user may not call it in `group`, a click shows the reason instead. */
  method?: Method;
  group?: string | undefined;
  /** Whether the action deletes or stops something. */
  isDangerous?: boolean;
  /** Starts the action. If it rejects, the error is shown. */
  run?: () => void | Promise<void>;
  href?: string;
}

/** An action, or the false value of a condition under which there is none. */
export type OptionalAction = Action | false | undefined;

/** The button or link of an action. With `closeMenu`, it is an entry of a menu. */
export function ActionControl(props: { action: Action; class: string; closeMenu?: () => void }): JSX.Element {
  const { action, closeMenu } = props;
  const denial = action.method && denialReason(action.method, action.group);
  const common = { title: denial ?? action.help, ...(closeMenu && ({ role: 'menuitem', tabIndex: -1 } as const)) };
  const content = (
    <>
      {action.icon && <Icon name={action.icon} />}
      {action.label}
    </>
  );
  if (action.href !== undefined)
    return (
      <a {...common} class={`button ${props.class}`} href={action.href} onClick={closeMenu}>
        {content}
      </a>
    );
  const onClick = ({ detail: clicks }: MouseEvent): void => {
    // Ignore the second click of a double click, which would repeat the action.
    if (clicks > 1) return;
    closeMenu?.();
    if (denial !== undefined) return notify({ text: denial, isBad: true });
    Promise.resolve(action.run?.()).catch((error: unknown) => notify({ text: errorText(error), isBad: true }));
  };
  return (
    <button {...common} type="button" class={props.class} aria-disabled={denial !== undefined} onClick={onClick}>
      {content}
    </button>
  );
}
