import { describeNames } from './names-suite.js';

describeNames(() => ({}));
