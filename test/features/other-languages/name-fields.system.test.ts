// System parts: none.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { nameFields } from '../../../shared/job/names/valid-text.ts';
import { packageRoot } from '../../../shared/package-root.ts';

it.each(['python/light_task_scheduler/_texts.py', 'go/texts.go', 'java/core/src/main/java/lts/ValidText.java'])(
  '%s refuses a broken text in the same fields as the server',
  (file) => {
    const list = /name_?fields = [^)}]+/i.exec(readFileSync(join(packageRoot, 'clients', file), 'utf8'))?.[0];
    expect(new Set(list?.match(/(?<=")\w+(?=")/g))).toEqual(nameFields);
  },
);
