import { TargetRefused } from '../../../shared/calls/call-failed.ts';
import type { Mask } from '../../../shared/secrets/mask.ts';
import type { Secrets } from '../../../shared/secrets/secrets-file.ts';
import { DoNotRetry, Outcome, RetryLater } from '../run/outcome.ts';
import type { Runner, RunnerContext, RunnerLog } from '../run/runner.ts';
import { messageOfError } from '../run/error-text.ts';
import { messageOfValue } from '../run/value-text.ts';
import { AttemptSecrets } from './attempt-secrets.ts';
import { RunFailed } from './run-failed.ts';

/** A built-in runner. It masks only the texts that it truncates, before it does so. */
export type SecretRunner = (context: RunnerContext, secrets: AttemptSecrets) => Promise<string | Outcome | undefined>;

/** Wraps a built-in runner so that each log line, result and error passes through the attempt's mask. */
export function maskedRunner(known: Secrets, run: SecretRunner): Runner {
  return async (context) => {
    const secrets = new AttemptSecrets(context, known);
    const { mask } = secrets;
    const log = maskedLog(context, mask);
    // A copy of the context would lose its getters.
    const masked = new Proxy(context, { get: (own, key): unknown => (key === 'log' ? log : Reflect.get(own, key)) });
    try {
      const result = await run(masked, secrets);
      if (result instanceof Outcome) return maskedOutcome(result, mask);
      const shown = result && mask.hide(result);
      // These runners throw if an abort cuts their work short.
      return context.signal.aborted ? Outcome.success(shown) : shown;
    } catch (error) {
      throw context.signal.aborted && error === context.signal.reason ? error : maskedError(error, mask);
    }
  };
}

function maskedLog(context: RunnerContext, mask: Mask): RunnerLog {
  const writer = (level: keyof RunnerLog) => (line: string | object) =>
    context.log[level](mask.hide(messageOfValue(line)));
  return { debug: writer('debug'), info: writer('info'), warn: writer('warn'), error: writer('error') };
}

function maskedOutcome({ outcome, message }: Outcome, mask: Mask): Outcome {
  const shown = mask.hide(message);
  return outcome === 'ATTEMPT_OUTCOME_SUCCESS' ? Outcome.success(shown) : Outcome.failed(shown);
}

/** Creates a masked error with the same effect, because the stack and causes of the original also contain the text. */
function maskedError(error: unknown, mask: Mask): Error {
  if (error instanceof RetryLater) return new RetryLater(timeOf(error.at), mask.hide(error.message));
  const shown = mask.hide(messageOfError(error));
  return error instanceof DoNotRetry || error instanceof TargetRefused ? new DoNotRetry(shown) : new RunFailed(shown);
}

const timeOf = (at: number): Date | undefined => (at === 0 ? undefined : new Date(at));
