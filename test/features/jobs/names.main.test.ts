import { describeNames } from './names-suite.ts';

describeNames(() => ({}));
