// Needs Linux or macOS: it shuts workers down with SIGTERM.
import { programs } from './all.ts';
import { describePrograms } from './suite.ts';

describePrograms(programs);
