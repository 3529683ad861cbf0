import { describe, expect, it } from 'vitest';
import { connectionText } from './connection-text.ts';

describe('connectionText', () => {
  it.each([
    [
      'No connection established. Last error: connect ECONNREFUSED 127.0.0.1:1. Resolution note: ',
      'No connection established. Last error: connect ECONNREFUSED 127.0.0.1:1',
    ],
    ['No connection established. Last error: null. Resolution note: ', 'No connection established'],
    ['No connection established. Last error: . Resolution note:', 'No connection established'],
    [
      'No connection established. Last error: e. Resolution note: no such host',
      'No connection established. Last error: e. Resolution note: no such host',
    ],
    ['Connection dropped', 'Connection dropped'],
    [
      'No connection established. Last error: 80DC:error:0A00045C:SSL routines:ssl3_read_bytes:tlsv13 alert certificate required:…',
      'it wants a certificate, and the access folder has none; make one with "lts access renew" or "lts token create --out"',
    ],
  ])('%j is %j', (details, expected) => {
    expect(connectionText(details)).toBe(expected);
  });
});
