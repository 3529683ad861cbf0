/** The expected effects of the older programs are those of the real 0.22.0. */
import { buildRelease } from '../../../upgrade/build-release.js';
import { olderPrograms } from './all.js';
import { describePrograms } from './suite.js';

describePrograms(buildRelease('f7e2bae0'), olderPrograms);
