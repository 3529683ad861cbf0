import type { ComponentChildren, JSX } from 'preact';
import { route } from '../state/address.ts';
import type { Watched } from '../state/live.ts';
import { t } from '../texts/texts.ts';
import { Icon } from './icon.tsx';
import { timeOf } from './run-filters.tsx';
import { Time } from './text.tsx';
import { failureText, isTransient } from '../state/call.ts';

/** Returns a translated reason why the page's time range is refused. */
function timeRangeError(): string | undefined {
  const { from, to } = Object.fromEntries(route.value.query);
  if (from === undefined) return undefined;
  if (to !== undefined) return from >= to ? t.search.swapped : undefined;
  return timeOf(from) > Date.now() ? t.search.future : undefined;
}

/** Renders watched data once it has loaded. After a failure, stale data stays in grey, with the time of the failure. */
export function Loaded<T>({
  watched,
  children,
}: {
  watched: Watched<T>;
  children: (data: T) => ComponentChildren;
}): JSX.Element {
  const { data, failure, failedAt, isOld } = watched;
  if (failure !== undefined && !isTransient(failure))
    return (
      <p class="failure" role="alert">
        <Icon name="warning" />
        <span>{(failure.code === 'invalid_argument' ? timeRangeError() : undefined) ?? failureText(failure)}</span>
      </p>
    );
  return (
    <>
      {failure && (
        <p class="failure" role="alert">
          <Icon name="warning" />
          <span>
            {data === undefined ? t.cannotLoad : t.noNewData} <Time at={failedAt} />: {failureText(failure)}
          </span>
        </p>
      )}
      {data === undefined ? (
        failure === undefined && <div class="loading" aria-label={t.loading} />
      ) : (
        <div class={isOld || failure ? 'old' : ''}>{children(data)}</div>
      )}
    </>
  );
}

/** Keeps a form open when later reads of its job fail. */
export function onceLoaded<T>(found: Watched<T>): Watched<T> {
  return found.data === undefined ? found : { ...found, failure: undefined };
}
