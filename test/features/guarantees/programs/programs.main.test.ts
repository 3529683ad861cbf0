// Needs Linux or macOS: it shuts workers down with SIGTERM.
import { programs } from './all.js';
import { describePrograms } from './suite.js';

describePrograms(programs);
