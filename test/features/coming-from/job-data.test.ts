import { expect, it } from 'vitest';
import { readJobData } from '../../../services/cli/commands/import/quartz-job-data.ts';

// Java's ObjectOutputStream wrote both streams. Each has a map with one object under the key TASK.
const withPlainFields =
  'rO0ABXNyAAFEISzXV8Elo/sCAAFMAANtYXB0ABNMamF2YS91dGlsL0hhc2hNYXA7eHBzcgARamF2YS51dGlsLkhhc2hNYXAFB9rBwxZg0QMA' +
  'AkYACmxvYWRGYWN0b3JJAAl0aHJlc2hvbGR4cD9AAAAAAAAMdwgAAAAQAAAAAXQABFRBU0tzcgABVPK4B2KjmwviAgAFSgADYmlnTAACaWR0' +
  'ABBMamF2YS9sYW5nL0xvbmc7TAAEa2luZHQAA0xLO0wABG1vcmV0ABJMamF2YS9sYW5nL09iamVjdDtMAAZ0YXJnZXR0ABJMamF2YS9sYW5n' +
  'L1N0cmluZzt4cgABQlrJwdTLYiNFAgABTAACYXR0ABBMamF2YS91dGlsL0RhdGU7eHBzcgAOamF2YS51dGlsLkRhdGVoaoEBS1l0GQMAAHhw' +
  'dwgAAAAABSZcAHgcp+kODPrAAnNyAA5qYXZhLmxhbmcuTG9uZzuL5JDMjyPfAgABSgAFdmFsdWV4cgAQamF2YS5sYW5nLk51bWJlcoaslR0L' +
  'lOCLAgAAeHAAAAAAAAAAB35yAAFLAAAAAAAAAAASAAB4cgAOamF2YS5sYW5nLkVudW0AAAAAAAAAABIAAHhwdAABQXNyABNqYXZhLnV0aWwu' +
  'QXJyYXlMaXN0eIHSHZnHYZ0DAAFJAARzaXpleHAAAAACdwQAAAACc3IAEWphdmEubGFuZy5JbnRlZ2VyEuKgpPeBhzgCAAFJAAV2YWx1ZXhx' +
  'AH4AEQAAAAFzcgARamF2YS5sYW5nLkJvb2xlYW7NIHKA1Zz67gIAAVoABXZhbHVleHABeHQADmJpbGwucnVuKCdldScpeA==';
const withCircle =
  'rO0ABXNyAAFEISzXV8Elo/sCAAFMAANtYXB0ABNMamF2YS91dGlsL0hhc2hNYXA7eHBzcgARamF2YS51dGlsLkhhc2hNYXAFB9rBwxZg0QMA' +
  'AkYACmxvYWRGYWN0b3JJAAl0aHJlc2hvbGR4cD9AAAAAAAAMdwgAAAAQAAAAAXQABFRBU0tzcgABQ41Pam+Jn/kCAgACTAABYXQAEkxqYXZh' +
  'L2xhbmcvU3RyaW5nO0wABHNlbGZ0ABJMamF2YS9sYW5nL09iamVjdDt4cHQAAXhxAH4ACXg=';

it('takes the fields of an object and of its superclass as JSON', () => {
  const { text = '', isIncomplete } = readJobData(Buffer.from(withPlainFields, 'base64')).get('TASK') ?? {};
  expect(isIncomplete).toBe(false);
  expect(JSON.parse(text)).toEqual({
    at: '1970-01-02T00:00:00.000Z',
    target: "bill.run('eu')",
    id: 7,
    big: '2064875200729235458',
    kind: 'A',
    more: [1, true],
  });
});

it('reports a field that has no form in JSON', () => {
  expect(readJobData(Buffer.from(withCircle, 'base64')).get('TASK')).toMatchObject({
    text: '{"a":"x"}',
    isIncomplete: true,
  });
});
