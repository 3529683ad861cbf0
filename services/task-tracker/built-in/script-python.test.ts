import { expect, it } from 'vitest';
import { nothing, run } from '../../../test/kit/run-script.ts';
import { systemPart } from '../../../test/kit/system-parts.ts';

it('a script can be in Python, with line ends of Windows', async () => {
  const program = systemPart('python');
  const text = 'import sys\r\nprint("from python", sys.argv[1])\r\n';
  const { returned } = await run({ program, text, arguments: ['x'] }, { allowed: { ...nothing, programs: [program] } });
  expect(returned).toBe('from python x');
});
