import { signal } from '@preact/signals';

/** Difference between the clock of the console and that of this browser, in milliseconds. */
let offset = 0;

/** Current time by the console's clock, updated every second while the page is visible. */
export const now = signal(Date.now());

const tick = (): void => {
  now.value = Date.now() + offset;
};

/** Follows the clock of the console if this browser's own is wrong. */
export function followClock(serverTime: number): void {
  const difference = serverTime - Date.now();
  offset = Math.abs(difference) > 5_000 ? difference : 0;
  tick();
}

setInterval(() => {
  if (!document.hidden) tick();
}, 1_000);
document.addEventListener('visibilitychange', tick);
