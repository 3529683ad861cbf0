import { status } from '@grpc/grpc-js';
import { describe, expect, it } from 'vitest';
import { fromGrpcError, toGrpcStatus } from './grpc-status.ts';
import { LtsError } from './lts-error.ts';
import { quoted } from './quoted.ts';

const never = (): void => {
  throw new Error('a known error was taken for an unknown one');
};

describe('toGrpcStatus', () => {
  it('carries code, reason and owner', () => {
    const sent = toGrpcStatus(new LtsError('NOT_OWNER', 'not here', { owner: '127.0.0.1:1' }), never);
    expect(sent).toMatchObject({ code: status.UNAVAILABLE, details: 'not here' });
    expect(fromGrpcError({ ...sent, message: '' })).toMatchObject({ reason: 'NOT_OWNER', owner: '127.0.0.1:1' });
  });

  it('never sends the text of an unknown error', () => {
    const seen: unknown[] = [];
    const cause = new Error('password in here');
    const sent = toGrpcStatus(cause, (error, id) => seen.push(error, id));
    expect(sent.details).toBe(`internal error, correlation id ${String(seen[1])}`);
    expect(seen[0]).toBe(cause);
  });

  it('cuts texts that do not fit into the trailing headers', () => {
    expect(toGrpcStatus(new LtsError('INVALID_ARGUMENT', 'x'.repeat(1_000_000)), never).details).toHaveLength(1_025);
    expect(toGrpcStatus(new LtsError('INVALID_ARGUMENT', 'x'.repeat(1_024)), never).details).toHaveLength(1_024);
  });

  it.each(['日', ' ', '😀'])('stays well below 8 KiB of trailers with an endless text of "%s"', (character) => {
    const text = character.repeat(10_000);
    const { details, metadata } = toGrpcStatus(new LtsError('INVALID_ARGUMENT', text, { field: text }), never);
    expect(encodeURI(details).length + JSON.stringify(metadata.toHttp2Headers()).length).toBeLessThan(6_000);
  });

  it('replaces half characters, which would throw in the transport', () => {
    for (const text of ['\uD83D', 'a\uDE00b', `${'x'.repeat(1_023)}😀`]) {
      const { details } = toGrpcStatus(new LtsError('INVALID_ARGUMENT', text), never);
      expect(() => encodeURI(details)).not.toThrow();
    }
    expect(toGrpcStatus(new LtsError('INVALID_ARGUMENT', 'größe 😀'), never).details).toBe('größe 😀');
  });
});

describe('fromGrpcError', () => {
  it.each([
    [status.UNAUTHENTICATED, 401],
    [status.PERMISSION_DENIED, 403],
    [status.UNIMPLEMENTED, 404],
    [status.UNAVAILABLE, 502],
  ])('reports code %i, made from HTTP status %i, as the answer of a proxy, not as a bug', (code, http) => {
    expect(fromGrpcError({ code, details: `Received HTTP status code ${http}`, message: '' })).toMatchObject({
      reason: 'NO_TRACKER',
      message: expect.stringContaining(`a proxy at the called address answers with HTTP status ${http}`),
    });
  });
});

describe('quoted', () => {
  it('shows a value in quotes, cut, and without control characters', () => {
    expect(quoted('a\0b\n"')).toBe('"a\\u0000b\\n\\""');
    expect(quoted('x'.repeat(129))).toBe(`"${'x'.repeat(128)}…"`);
  });
});
