import { useLayoutEffect } from 'preact/hooks';
import { ask } from '../components/dialog.tsx';
import { leaveGuard } from '../state/address.ts';
import { f } from '../texts/form-texts.ts';

const askBrowser = (event: Event): void => event.preventDefault();

/** Lets the user leave the page without a question. */
export function releaseGuard(): void {
  leaveGuard.ask = undefined;
  removeEventListener('beforeunload', askBrowser);
}

/** Asks whether the changes of a form may be lost. */
export function askToLeave(leave: () => void): void {
  ask({
    title: f.leaveTitle,
    body: <p>{f.leaveHelp}</p>,
    button: f.leave,
    isDangerous: true,
    run: () => {
      releaseGuard();
      leave();
      return Promise.resolve(undefined);
    },
  });
}

/** Asks before a link, a shortcut, the back button or a reload leaves a form that has changes. */
export function useLeaveGuard(isChanged: boolean): void {
  useLayoutEffect(() => {
    if (!isChanged) return undefined;
    leaveGuard.ask = askToLeave;
    addEventListener('beforeunload', askBrowser);
    return releaseGuard;
  }, [isChanged]);
}
