// Needs Linux or macOS: it shuts workers down with SIGTERM.
import { packageRoot } from '../../../../shared/package-root.js';
import { programs } from './all.js';
import { describePrograms } from './suite.js';

describePrograms(packageRoot, programs);
