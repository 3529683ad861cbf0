// Runs before each test file, and tells `systemPart` which parts the file has declared.
import { join, relative } from 'node:path';
import { expect } from 'vitest';
import { packageRoot } from '../../shared/package-root.ts';
import { declaredParts } from './needed-parts.ts';
import { withSlashes } from './slashes.ts';

const path = withSlashes(relative(packageRoot, expect.getState().testPath ?? ''));
const declared = declaredParts(join(packageRoot, path.replace(/^dist\/(.*)\.js$/, '$1.ts')));
if (declared === undefined) delete process.env['TEST_DECLARED_PARTS'];
else process.env['TEST_DECLARED_PARTS'] = declared.join();
