import { signal } from '@preact/signals';

/** The current route. The URL holds the state of the page. */
export interface Route {
  /** Path below the console's base path, such as runs/ID. Empty means the home page. */
  path: string;
  query: URLSearchParams;
}

/** The pages of the navigation bar: key of the title, and path. */
export const mainPages = [
  ['home', ''],
  ['runs', 'runs'],
  ['failures', 'failures'],
  ['types', 'types'],
  ['schedules', 'schedules'],
  ['groups', 'groups'],
  ['nodes', 'nodes'],
  ['alerts', 'alerts'],
  ['audit', 'audit'],
] as const;

const base = new URL(document.baseURI);

function read(): Route {
  const { pathname, search } = location;
  return { path: pathname.slice(base.pathname.length), query: new URLSearchParams(search) };
}

export const route = signal(read());
/** `ask` is set while a form has changes. It calls `leave` if the user gives them up. */
export const leaveGuard: { ask?: ((leave: () => void) => void) | undefined } = {};

addEventListener('popstate', () => {
  const { path, query } = route.value;
  // A change of the fragment alone does not leave the page.
  if (leaveGuard.ask === undefined || `${read().path}?${read().query}` === `${path}?${query}`)
    return void (route.value = read());
  // The browser has moved already. Return to the form, from which "back" leads there again.
  history.pushState(null, '', new URL(addressOf(path, Object.fromEntries(query)), base));
  leaveGuard.ask(() => history.back());
});

/** Builds the URL of a page, relative to the console. Empty filters are left out. */
export function addressOf(path: string, query: Readonly<Record<string, string | undefined>> = {}): string {
  const given = Object.entries(query).filter((entry): entry is [string, string] => Boolean(entry[1]));
  const search = new URLSearchParams(given).toString();
  return `${path === '' ? './' : path}${search === '' ? '' : `?${search}`}`;
}

/** Encodes a name as a path segment. Browsers resolve . and .., even encoded, so these get a ~, and .~ a second one. */
export function toSegment(name: string): string {
  return /^\.\.?~*$/.test(name) ? `${name}~` : encodeURIComponent(name);
}

/** Decodes a path segment. A malformed one stays as it is. */
export function fromSegment(segment: string): string {
  if (/^\.\.?~+$/.test(segment)) return segment.slice(0, -1);
  try {
    return decodeURIComponent(segment);
  } catch {
    return segment;
  }
}

export function runAddress(id: string): string {
  return `runs/${encodeURIComponent(id)}`;
}

export function scheduleAddress(group: string, task: string): string {
  return `schedules/${toSegment(group)}/${toSegment(task)}`;
}

/** Returns the URL of a type. All names get the prefix "=", because the default type has an empty one. */
export function typeAddress(group: string, type: string): string {
  return `types/${toSegment(group)}/${toSegment(`=${type}`)}`;
}

/** Opens a page. `replace` is for changes of the same page that "back" should skip. */
export function navigate(to: string, { replace = false }: { replace?: boolean } = {}): void {
  const target = new URL(to, base);
  if (target.href === location.href) return;
  if (leaveGuard.ask && !replace) return leaveGuard.ask(() => navigate(to));
  if (replace) history.replaceState(null, '', target);
  else history.pushState(null, '', target);
  const before = route.value.path;
  route.value = read();
  if (before === route.value.path) return;
  scrollTo(0, 0);
  document.querySelector('main')?.focus({ preventScroll: true });
}

/** Changes query parameters of the current URL. */
export function setQuery(change: Readonly<Record<string, string | undefined>>): void {
  const { path, query } = route.value;
  navigate(addressOf(path, { ...Object.fromEntries(query), ...change }), { replace: true });
}

/** Handles links within the console without a page load. */
export function followLinks(): void {
  document.addEventListener('click', (event) => {
    const link = event.target instanceof Element ? event.target.closest('a') : null;
    if (link === null || event.defaultPrevented || event.button !== 0) return;
    if (event.metaKey || event.ctrlKey || event.shiftKey || event.altKey || link.target !== '' || link.download !== '')
      return;
    if (link.origin !== base.origin || !link.pathname.startsWith(base.pathname)) return;
    event.preventDefault();
    navigate(link.href);
  });
}
