import { expect, it } from 'vitest';
import { noSecrets, type Secrets } from '../../shared/secrets/secrets-file.ts';
import { announcedTags } from './announced-tags.ts';

const secrets: Secrets = new Map([['pay', { targets: [], programs: [], read: () => 'value' }]]);
const hundred = Array.from({ length: 100 }, (_, at) => `tag${at}`);

it('a worker announces its secrets and that it knows the field', () => {
  expect(announcedTags(['gpu'], secrets)).toEqual(expect.arrayContaining(['gpu', 'lts.secret:pay', 'lts.can:secrets']));
});

it('a worker with 100 tags of its own still starts, but not with secrets', () => {
  expect(announcedTags(hundred, noSecrets)).toEqual(hundred);
  expect(() => announcedTags(hundred.slice(1), secrets)).toThrow('secrets and tags together, not 100');
});
