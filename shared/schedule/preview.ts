import { z } from 'zod';
import { LtsError, toLtsError } from '../errors/lts-error.ts';
import { formatDuration } from '../time/duration.ts';
import { cronDialects } from './cron-dialect.ts';
import { cron, type CronSpec } from './cron.ts';
import { formatInstant, parseInstant } from './instant.ts';
import { neverAt } from './never.ts';
import type { Timetable } from './timetable.ts';
import { type Zone, zoneOf } from './zone.ts';

/** A fire of a preview. */
export interface PreviewedFire {
  /** Milliseconds since 1970. */
  at: number;
  /** Local time minus UTC, in milliseconds. */
  offset: number;
  /** Explains the effect of a clock change on this fire. '' if there is none. */
  remark: string;
}

export const maxPreviewFires = 10_000;

/** Returns at most `count` fires from `from` on (included). Throws INVALID_ARGUMENT. */
export function previewFires(timetable: Timetable, zoneName: string, from: number, count: number): PreviewedFire[] {
  return [...eachFire(timetable, zoneName, from, count)];
}

/** Yields the fires of `previewFires`, and searches each one only when it is asked for. */
export function* eachFire(
  timetable: Timetable,
  zoneName: string,
  from: number,
  count: number,
): Generator<PreviewedFire> {
  if (!Number.isInteger(count) || count < 1 || count > maxPreviewFires)
    throw new LtsError('INVALID_ARGUMENT', `count is 1 to ${maxPreviewFires.toLocaleString('en-US')}, not ${count}`);
  const zone = zoneOf(zoneName);
  let fire: PreviewedFire | undefined;
  for (let left = count; left > 0; left--) {
    const at = timetable.next(fire === undefined ? from : fire.at + 1);
    if (at === undefined || at === neverAt) return;
    fire = { at, offset: zone.at(at).offset, remark: clockChangeRemark(zone, at, fire) };
    yield fire;
  }
}

function clockChangeRemark(zone: Zone, at: number, previous: PreviewedFire | undefined): string {
  const { start, end, offset, before, after } = zone.at(at);
  const change = (by: number): string => `${by > 0 ? 'forward' : 'back'} ${formatDuration(Math.abs(by))}`;
  if (at === start && offset > before) return `clocks go ${change(offset - before)} at this instant`;
  if (at + 1_000 === end && after > offset) return `clocks go ${change(after - offset)} a second later`;
  if (before > offset && at + offset < start + before) return `second of two: clocks went ${change(offset - before)}`;
  if (after < offset && at + offset >= end + after) return `first of two: clocks go ${change(after - offset)}`;
  return previous === undefined || previous.offset === offset ? '' : `clocks went ${change(offset - previous.offset)}`;
}

/**
 * The answer to a preview by JSON: instants in ISO 8601, or the error in the request. No instants mean that it never
 * fires again.
 */
export type PreviewAnswer = { fires: string[] } | { error: string };

const word = <const T extends string>(words: readonly T[]) =>
  z
    .string()
    .transform((value) => value.trim().toUpperCase().replaceAll('-', '_'))
    .pipe(z.enum(words))
    .nullish();

const requestSchema = z.strictObject({
  cron: z.string(),
  dialect: word(cronDialects),
  zone: z.string().nullish(),
  from: z.union([z.string(), z.number()]).nullish(),
  count: z.number().nullish(),
  gap: word(['DEFAULT', 'SKIP', 'RUN_BEFORE', 'RUN_AFTER']),
  overlap: word(['DEFAULT', 'FIRST', 'SECOND', 'BOTH']),
  spread: z.string().nullish(),
});

/** Reads a request of a user. All members except `cron` may be missing or null. Throws INVALID_ARGUMENT. */
export function readPreviewRequest(request: unknown, now: number): { spec: CronSpec; from: number; count: number } {
  const parsed = requestSchema.safeParse(request);
  if (!parsed.success) {
    const problems = parsed.error.issues.map(
      ({ path, message }) => `${path.join('.')}${path.length > 0 ? ': ' : ''}${message}`,
    );
    throw new LtsError(
      'INVALID_ARGUMENT',
      `not a request such as {"cron":"0 12 * * *","zone":"Europe/Berlin","count":5}: ${problems.join('; ')}`,
    );
  }
  const { cron: expression, dialect, zone, from, count, gap, overlap, spread } = parsed.data;
  const instant = from === undefined || from === null ? now : parseInstant(from);
  if (instant === undefined)
    throw new LtsError(
      'INVALID_ARGUMENT',
      `from ${JSON.stringify(from)} is not an instant such as 2026-12-31T23:00:00Z, 2026-12-31T23:00:00+01:00, or milliseconds since 1970`,
    );
  const spec: CronSpec = {
    expression,
    dialect: dialect ?? 'AUTO',
    zone: zone ?? '',
    gap: gap ?? 'DEFAULT',
    overlap: overlap ?? 'DEFAULT',
    spread: spread ?? '',
  };
  return { spec, from: instant, count: count ?? 10 };
}

/** Answers one request and never throws. */
export function preview(request: unknown, now: number): PreviewAnswer {
  try {
    const { spec, from, count } = readPreviewRequest(request, now);
    return toAnswer(previewFires(cron(spec), spec.zone, from, count));
  } catch (error) {
    return { error: toLtsError(error).message };
  }
}

/** Converts fires to the answer of a preview by JSON. */
export function toAnswer(fires: readonly PreviewedFire[]): PreviewAnswer {
  return { fires: fires.map(({ at }) => formatInstant(at) ?? '') };
}
