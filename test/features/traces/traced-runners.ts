import * as tracing from '@opentelemetry/api';
import type { Runner, Runners } from '../../../services/task-tracker/index.ts';
import { startSdk } from '../../kit/otlp.ts';

// Only the flush at shutdown exports within a test.
startSdk(process.env['TEST_OTLP_URL'] ?? '', 3_600_000);

const report: Runner = ({ trace }) => ({ ...trace, active: tracing.trace.getActiveSpan()?.spanContext().spanId });

export { tracing };
export const runners: Runners = {
  thread: { run: report, thread: true },
  hangs: () => new Promise(() => undefined),
};
