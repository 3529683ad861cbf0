import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { loadSettings } from '../../../shared/config/load-settings.ts';
import { defineSettings } from '../../../shared/config/settings.ts';
import type { Job } from '../../../shared/grpc/generated/lts/v1/Job.ts';
import { builtInFromOptions } from './built-in-from-options.ts';
import { builtInOptions } from './built-in-options.ts';

const settings = defineSettings(builtInOptions);
const jobOf = (flags: Record<string, unknown>): Job =>
  builtInFromOptions(loadSettings(settings, { flags, env: {}, file: null }).values);

const folder = mkdtempSync(join(tmpdir(), 'lts-options-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

function save(name: string, text: string | Buffer): string {
  writeFileSync(join(folder, name), text);
  return join(folder, name);
}

describe('the options of a script', () => {
  it('become its fields, with arguments and variables as they are', () => {
    const given = { program: 'pg_dump', arg: ['-Fc', 'a,b'], env: ['A=b=c', 'EMPTY='], folder: '/tmp' };
    const environment = { A: 'b=c', EMPTY: '' };
    expect(jobOf(given)).toEqual({
      type: 'lts.script',
      script: { program: 'pg_dump', arguments: ['-Fc', 'a,b'], environment, folder: '/tmp' },
    });
  });

  it.each([
    ['a.sh', '#!/usr/bin/env -S python3 -u\nprint()', 'python3'],
    ['b.txt', '#! /bin/bash -e\n', '/bin/bash'],
    ['venv.py', '#!/opt/venv/bin/python\r\n', '/opt/venv/bin/python'],
    ['e', '#!/usr/bin/env -S TZ=UTC perl -w\n', 'perl'],
    ['c.PY', 'print()', 'python3'],
    ['d', 'echo', 'sh'],
  ])('find what runs %s', (name, text, program) => {
    expect(jobOf({ script: save(name, text) }).script).toEqual({ program, text });
  });

  it.each(['-S -u HOME bash', '-S bash ${FLAGS}', '-S bash "-e', ''])(
    'refuse the first line #!/usr/bin/env %s',
    (rest) => {
      expect(() => jobOf({ script: save('odd', `#!/usr/bin/env ${rest}\n`) })).toThrow(
        /odd: the #! line (gives|names no)/,
      );
    },
  );

  it('take a script that Windows has saved as UTF-16, and refuse one in an unknown encoding', () => {
    const wide = Buffer.from('\ufeffecho 你好\r\n', 'utf16le');
    expect(jobOf({ script: save('wide.sh', wide) }).script?.text).toBe('echo 你好\r\n');
    const gbk = Buffer.from([0x65, 0x20, 0xc4, 0xe3]);
    expect(() => jobOf({ script: save('gbk.sh', gbk) })).toThrow('line 1 is not UTF-8');
  });
});

describe('the options of calls', () => {
  it('become their fields', () => {
    const call = { url: 'http://a/', method: 'PUT', headers: { 'X-Day': 'a: b' }, response_timeout: 5 };
    expect(jobOf({ url: 'http://a/', method: 'PUT', header: ['X-Day: a: b'], responseTimeout: '5ms' })).toEqual({
      type: 'lts.web-call',
      web_call: call,
    });
  });

  it('are refused without one, or for another kind of job', () => {
    expect(() => jobOf({ arg: ['x'] })).toThrow('--arg needs --program, --script, --url or --grpc');
    expect(() => jobOf({ url: 'http://a', arg: ['x'] })).toThrow('--arg has no meaning for a job with web_call');
    expect(() => jobOf({ url: 'a' })).toThrow('web_call.url is "a"');
    expect(() => jobOf({ url: 'http://a', header: ['Tag: a', 'Tag: b'] })).toThrow('the header Tag is given twice');
    expect(() => jobOf({ url: 'http://a', header: ['City: 北京'] })).toThrow('printable characters of Latin-1');
    expect(() => jobOf({ grpc: 'a:1' })).toThrow('--grpc needs --method');
  });
});
