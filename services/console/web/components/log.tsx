import type { JSX } from 'preact';
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { formatCount, formatFullTime, formatLogTime } from '../format.ts';
import { route, setQuery } from '../state/address.ts';
import { type LogLine, num } from '../state/calls.ts';
import { t } from '../texts/texts.ts';
import { errorText } from './dialog.tsx';
import { useFollowEnd } from '../state/follow-end.ts';
import { useEarlierMatches } from '../state/log-matches.ts';
import { linesAround, type LogFilter, type LogSelector, useLogPages, wholeLog } from '../state/log-pages.ts';
import { logFilter, logLevels as levels } from '../../../../shared/job/log-filter.ts';

/** Pages kept while a log grows: when it is followed, and when the user has scrolled up. */
const keptPages = { followed: 2, read: 100 };
/** Lines that the browser lays out together. */
const blockSize = 200;

type Level = (typeof levels)[number];

function levelOf({ level }: LogLine): Level {
  const name = (level ?? '').replace('LOG_LEVEL_', '') as Level;
  return levels.includes(name) ? name : 'INFO';
}

/** Returns the filter of the address, if it has one. */
function filterIn(query: URLSearchParams): LogFilter | undefined {
  const [text, level] = [query.get('find') ?? '', levels.slice(1).find((each) => each === query.get('level'))];
  return text || level ? { text, ...(level && { min_level: `LOG_LEVEL_${level}` }) } : undefined;
}

/** Live log of a run. */
export function Log({ id, attempts, isLive }: { id: string; attempts: number; isLive: boolean }): JSX.Element {
  const { query } = route.value;
  const log = { instance_id: id, attempt: Number(query.get('attempt') ?? 0) };
  const [filter, around] = [filterIn(query), query.get('line')];
  const { isFollowing, content } = useFollowEnd();
  const { pages, isLoaded, failure, start, earlier } = useLogPages(log, keptPages[isFollowing ? 'followed' : 'read']);
  const matches = useEarlierMatches(log, filter, start);
  const [asShown, fits] = [gapCounter(), logFilter(filter ?? {})];
  const blocks = [
    ...blocksOf('matches', matches.lines),
    ...pages.flatMap(({ token, lines }) => blocksOf(token, lines.flatMap(asShown).filter(fits))),
  ];
  const [loaded, shown] = [countOf(pages), formatCount(countOf(blocks))];
  const box = useRef<HTMLDivElement>(null);
  const showEarlier = (): void => {
    // The browser keeps the scroll position when lines are inserted above, unless the box is at its very top.
    box.current?.scrollTo(0, 1);
    earlier?.();
  };
  const hasAttempt = attempts > 1 && log.attempt === 0;
  const boxProps = { class: `lines ${query.get('wrap') === '0' ? '' : 'wrap'}`, tabIndex: 0, 'aria-label': t.log };
  const ofMatches = matches.isSearching ? t.searchingLog : (matches.isCut ? t.lastMatches : t.matches)(shown);
  return (
    <section class="log">
      <div class="section-head">
        <h2>{t.log}</h2>
        <LogToolbar attempts={attempts} save={() => download(log, filter ?? {})} isEmpty={loaded === 0} />
      </div>
      {(failure || matches.failure) && <p class="failure">{failure || matches.failure}</p>}
      {around !== null ? (
        <>
          <button type="button" class="quiet" onClick={() => setQuery({ line: undefined })}>
            {filter ? t.backToMatches : t.backToLogEnd}
          </button>
          <div {...boxProps} role="log">
            <LinesAround log={log} cursor={around} hasAttempt={hasAttempt} />
          </div>
        </>
      ) : loaded === 0 ? (
        <p class="hint">{!isLoaded ? t.loading : isLive ? t.noLineYet : t.noLines}</p>
      ) : (
        <>
          {earlier && !filter && (
            <button type="button" class="quiet" onClick={showEarlier}>
              {t.moreLines}
            </button>
          )}
          <div ref={box} {...boxProps} role="log">
            <div ref={content}>
              {blocks.map(({ key, lines }) => (
                <Block key={key} lines={lines} hasAttempt={hasAttempt} isMatch={filter !== undefined} />
              ))}
            </div>
          </div>
          <p class="hint" role="status">
            {filter ? ofMatches : (earlier ? t.lastLines : t.lines)(shown)}
          </p>
        </>
      )}
    </section>
  );
}

/** The lines around a match, which is marked and in the middle of the box. */
function LinesAround({
  log,
  cursor,
  hasAttempt,
}: {
  log: LogSelector;
  cursor: string;
  hasAttempt: boolean;
}): JSX.Element {
  const [found, setFound] = useState<{ lines?: readonly LogLine[]; failure?: string }>({});
  useEffect(() => {
    linesAround(log, cursor).then(
      (lines) => setFound({ lines }),
      (error: unknown) => setFound({ failure: errorText(error) }),
    );
  }, [log.instance_id, log.attempt, cursor]);
  const chosen = useRef<HTMLDivElement>(null);
  useEffect(() => chosen.current?.scrollIntoView({ block: 'center' }), [found]);
  if (found.lines === undefined) return <p class={found.failure ? 'failure' : 'hint'}>{found.failure ?? t.loading}</p>;
  return (
    <>
      {found.lines.map((line) => (
        <div key={line.cursor} {...(line.cursor === cursor && { ref: chosen, class: 'chosen-line' })}>
          <Line line={line} hasAttempt={hasAttempt} />
        </div>
      ))}
    </>
  );
}

/** A stored mark counts all dropped lines of its attempt. Returns a function that leaves out those which the page has. */
function gapCounter(): (line: LogLine) => LogLine[] {
  const readThrough = new Map<LogLine['attempt'], number>();
  return (line) => {
    const read = readThrough.get(line.attempt) ?? 0;
    readThrough.set(line.attempt, Math.max(read, num(line.tail_number)));
    if (num(line.dropped) === 0 || read === 0) return [line];
    return num(line.dropped) > read ? [{ ...line, dropped: num(line.dropped) - read }] : [];
  };
}

function countOf(parts: readonly { lines: readonly LogLine[] }[]): number {
  return parts.reduce((sum, { lines }) => sum + lines.filter(({ dropped }) => !dropped).length, 0);
}

function blocksOf(token: string, lines: readonly LogLine[]): { key: string; lines: LogLine[] }[] {
  return Array.from({ length: Math.ceil(lines.length / blockSize) }, (_, index) => ({
    key: `${token} ${index}`,
    lines: lines.slice(index * blockSize, (index + 1) * blockSize),
  }));
}

/** Block of lines, rendered again only when one of them changes. */
function Block({
  lines,
  hasAttempt,
  isMatch,
}: {
  lines: readonly LogLine[];
  hasAttempt: boolean;
  isMatch: boolean;
}): JSX.Element {
  return useMemo(
    () => (
      <div class="lines-block">
        {lines.map((line, at) => (
          <Line key={at} line={line} hasAttempt={hasAttempt} isMatch={isMatch} />
        ))}
      </div>
    ),
    [hasAttempt, isMatch, lines.length, ...lines],
  );
}

/** One line of a log. `source` names its step among those of several. A match of a filter links to the lines around it. */
export function Line({
  line,
  hasAttempt,
  source,
  isMatch = false,
}: {
  line: LogLine;
  hasAttempt: boolean;
  source?: JSX.Element;
  isMatch?: boolean;
}): JSX.Element {
  const level = levelOf(line);
  if (num(line.dropped) > 0)
    return (
      <div class="line log-gap">
        {source}
        <span class="text">{t.droppedLines(formatCount(num(line.dropped)))}</span>
      </div>
    );
  return (
    <div class={`line level-${level.toLowerCase()}`}>
      <time title={formatFullTime(num(line.at))}>{formatLogTime(num(line.at))}</time>
      {hasAttempt && <span class="number">{line.attempt}</span>}
      <span class="level">{level}</span>
      {source}
      <span class="text">
        {colouredSpans(line.text ?? '').map(({ text, colour }, index) =>
          colour === '' ? (
            text
          ) : (
            <span key={index} class={colour}>
              {text}
            </span>
          ),
        )}
        {line.truncated && <em> {t.cutLine}</em>}
      </span>
      {isMatch && (
        <button type="button" class="quiet small" onClick={() => setQuery({ line: line.cursor })}>
          {t.inContext}
        </button>
      )}
    </div>
  );
}

/** Saves all lines that match the filter, also those that the page has not loaded. */
async function download(log: LogSelector, filter: LogFilter): Promise<void> {
  const texts: string[] = [];
  for await (const { lines } of wholeLog(log, filter))
    for (const line of lines)
      texts.push(`${new Date(num(line.at)).toISOString()} ${line.attempt} ${levelOf(line)} ${line.text ?? ''}\n`);
  const url = URL.createObjectURL(new Blob([texts.join('')], { type: 'text/plain' }));
  Object.assign(document.createElement('a'), { href: url, download: `${log.instance_id}.log` }).click();
  URL.revokeObjectURL(url);
}

function LogToolbar({
  attempts,
  isEmpty,
  save,
}: {
  attempts: number;
  isEmpty: boolean;
  save: () => Promise<void>;
}): JSX.Element {
  const { query } = route.value;
  const [saving, setSaving] = useState<{ isBusy?: boolean; failure?: string }>({});
  const onSave = (): void => {
    setSaving({ isBusy: true });
    save().then(
      () => setSaving({}),
      (error: unknown) => setSaving({ failure: errorText(error) }),
    );
  };
  return (
    <div class="fields">
      {attempts > 1 && (
        <label>
          <span>{t.attempt}</span>
          <select
            value={query.get('attempt') ?? ''}
            onChange={(event) => setQuery({ attempt: event.currentTarget.value })}
          >
            <option value="">{t.all}</option>
            {Array.from({ length: Math.min(attempts, 50) }, (_, index) => attempts - index).map((number) => (
              <option key={number} value={number}>
                {number}
              </option>
            ))}
          </select>
        </label>
      )}
      <label>
        <span>{t.level}</span>
        <select
          value={query.get('level') ?? 'DEBUG'}
          onChange={(event) => setQuery({ level: event.currentTarget.value, line: undefined })}
        >
          {levels.map((level) => (
            <option key={level} value={level}>
              {level === 'DEBUG' ? t.all : `≥ ${level}`}
            </option>
          ))}
        </select>
      </label>
      <label>
        <span>{t.find}</span>
        <input
          value={query.get('find') ?? ''}
          data-search
          onInput={(event) =>
            setQuery({ find: event.currentTarget.value, ...(event.currentTarget.value && { line: undefined }) })
          }
        />
      </label>
      <label class="check">
        <input
          type="checkbox"
          checked={query.get('wrap') !== '0'}
          onChange={(event) => setQuery({ wrap: event.currentTarget.checked ? undefined : '0' })}
        />
        <span>{t.wrap}</span>
      </label>
      <button type="button" class="quiet" disabled={isEmpty || saving.isBusy} onClick={onSave}>
        {t.download}
      </button>
      {saving.failure !== undefined && <p class="failure">{saving.failure}</p>}
    </div>
  );
}

/** Pattern of an ANSI escape sequence: ESC, then [, numbers and a letter. */
const escape = /\p{Cc}\[([\d;]*)([A-Za-z])/gu;
const colours = ['black', 'red', 'green', 'yellow', 'blue', 'magenta', 'cyan', 'white'];

/** Splits a line with ANSI colours into spans, each with its CSS class. Other escape codes are dropped. */
function colouredSpans(line: string): { text: string; colour: string }[] {
  const parts: { text: string; colour: string }[] = [];
  let colour = '';
  let at = 0;
  for (const match of line.matchAll(escape)) {
    if (match.index > at) parts.push({ text: line.slice(at, match.index), colour });
    at = match.index + match[0].length;
    if (match[2] !== 'm') continue;
    for (const code of (match[1] ?? '').split(';').map(Number)) {
      const name = colours[(code >= 90 ? code - 90 : code - 30) as number];
      if (code === 0 || code === 39) colour = '';
      else if (name !== undefined && (code < 38 || code >= 90)) colour = `ansi-${name}`;
    }
  }
  if (at < line.length) parts.push({ text: line.slice(at), colour });
  return parts;
}
